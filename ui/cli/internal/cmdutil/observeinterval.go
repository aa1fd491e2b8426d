package cmdutil

import (
	"time"

	"dlock/ui/internal/settings"
)

// ObservedInterval is the time between the polls of a connection from [Factory.OpenObserved].
func (f *Factory) ObservedInterval() time.Duration {
	if f.Settings.From("interval").Kind == settings.FromDefault {
		return pollInterval
	}
	return f.Settings.Look.Interval
}
