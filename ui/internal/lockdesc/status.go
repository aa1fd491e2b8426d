package lockdesc

import (
	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Screen is a kind of output for people.
type Screen uint8

// A command prints once, and the live view refreshes.
const (
	Printed Screen = iota
	Live
)

// The names that several statuses share on a screen.
const (
	Held = string(inspect.StatusHeld)
	Free = "free"
)

// Name is what a screen calls a status, in lower case. l is the lock that has it, or nil in a legend or a count.
//
// EXPIRING is only a mark on a held lock. HOT only compares holds with the refresh interval, and would come and go under
// a steady load, so the live view says what the last refresh found.
func (on Screen) Name(s inspect.Status, l *inspect.Lock) string {
	isGone := l != nil && l.State == inspect.Expired
	hasNoKnownHold := isGone && l.GoneAt.IsZero() && len(l.Owners) == 0
	switch {
	case s.Name == inspect.StatusExpiring:
		return Held
	case on != Live:
	case s.Name == inspect.StatusHot && !isGone:
		return Held
	case s.Name == inspect.StatusHot, s.Name == inspect.StatusReleased:
		return Free
	case s.Name == inspect.StatusExpired && hasNoKnownHold:
		return Free
	}
	return s.String()
}

// StatusCell is the status in capitals, as commands print it.
func (d Description) StatusCell() text.Safe { return text.Capitals(Printed.Name(d.Status, nil)) }
