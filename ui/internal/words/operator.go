package words

import (
	"time"

	"dlock/inspect"
)

// actionDelay is how long after it was sent a force-release or an undo can show in a poll.
const actionDelay = 10 * time.Second

// Restores reports whether an event is an undo that restored its lock.
func Restores(e *inspect.Event) bool {
	return e.Kind == inspect.Operator && e.Why().Has(inspect.CauseRestored)
}

// Follows reports whether a change that was seen at a time can be the effect of an operator's action.
// A poll that began just before the action can see its effect.
func Follows(seen time.Time, action *inspect.Event) bool {
	d := seen.Sub(action.At)
	return d > -time.Second && d < actionDelay
}
