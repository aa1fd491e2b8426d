package cmdutil

import (
	"context"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/who"
)

// WhoSession is what the commands need of a [who.Session]. The package comment says why they do not use that type.
type WhoSession struct {
	sampler
	*who.Shared
}

type sampler interface {
	Sample(ctx context.Context, r who.Request, progress func(who.Report)) (who.Report, error)
	Follow(ctx context.Context, r who.Request, progress func(who.Report)) (who.Report, error)
	Conclude(r who.Report) who.Report
	ResetCounts()
}

func whoSessionOf(s *who.Session) *WhoSession { return &WhoSession{sampler: s, Shared: &s.Shared} }

// NewWhoSession returns a session that samples c's nodes, unless the settings forbid MONITOR.
func (f *Factory) NewWhoSession(c *Connection) (*WhoSession, error) {
	if why := f.WhyNoMonitor(); why != "" {
		return nil, exit.Errorf(exit.Refused,
			"%s, so holders and waiters cannot be sampled; --no-monitor=false allows it for one run", why)
	}
	if c.Nodes == nil {
		return nil, exit.Usagef("sampling works on Redis only; other stores report holders and waiters directly (see dlock get)")
	}
	return whoSessionOf(who.NewSession(ListOf(c.Nodes), c.Inspector, c.Holds)), nil
}

// WhyNoMonitor names the setting that disables MONITOR, "" if none does.
func (f *Factory) WhyNoMonitor() string {
	if by := f.Settings.NoMonitorBy(); by != "" {
		return "MONITOR is disabled by " + by
	}
	return ""
}
