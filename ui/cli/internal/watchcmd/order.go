package watchcmd

import (
	"slices"
	"time"

	"dlock/inspect"
)

// outcomeWithin is how long after its sending a release is recorded at the latest.
const outcomeWithin = time.Minute

// eventOrder holds recorded events back, to put an operator's release before what it caused.
// A release has the time of its sending, but is recorded only when its outcome is known.
type eventOrder struct{ held []inspect.Event }

func (o *eventOrder) add(events []inspect.Event) {
	for _, e := range events {
		at := len(o.held)
		for n := at - 1; e.Kind == inspect.Operator && n >= 0; n-- {
			h := &o.held[n]
			isItsResult := h.At.Equal(e.At) && h.Key == e.Key && h.Kind != inspect.Operator
			if h.At.After(e.At) || isItsResult {
				at = n
			}
		}
		o.held = slices.Insert(o.held, at, e)
	}
}

// due takes out the events that no release can come before any more, or that have no room.
func (o *eventOrder) due(now time.Time) (events []inspect.Event) {
	n := max(0, len(o.held)-maxQueued)
	for n < len(o.held) && now.Sub(o.held[n].At).Abs() > outcomeWithin {
		n++
	}
	events = o.held[:n:n]
	o.held = o.held[n:]
	return events
}
