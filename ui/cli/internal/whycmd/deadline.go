package whycmd

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
)

const (
	// defaultLimit leaves time to connect and to evaluate the last sample.
	defaultLimit = 14200 * time.Millisecond
	// extendedLimit lets a hold that was found at defaultLimit become a suspect.
	extendedLimit = defaultLimit + inspect.LongWait + time.Second
)

// extension keeps a run going after defaultLimit, until each hold that was found late has ended or is known to stay.
// It awaits no hold that is found meanwhile, since a busy system always has another.
type extension struct {
	hasBegun bool
	awaited  []string
	// expectedEnd is when the awaited holds will be known to stay. It is zero once that time has been reached.
	expectedEnd time.Time
}

// reachesExpectedEnd is true once, for the first snapshot whose survey should end the extension. Among many locks the
// next regular survey may be many seconds later.
func (e *extension) reachesExpectedEnd(at time.Time) bool {
	if e.expectedEnd.IsZero() || at.Before(e.expectedEnd) {
		return false
	}
	e.expectedEnd = time.Time{}
	return true
}

func (e *extension) isOver(s *diagnosis.Survey) bool {
	late := slices.Concat(s.FoundLate(), s.LateLeftovers())
	slices.Sort(late)
	if !e.hasBegun {
		e.hasBegun = true
		e.awaited = slices.Clone(late)
		e.expectedEnd = s.FoundLateUntil
	}
	e.awaited = slices.DeleteFunc(e.awaited, func(key string) bool {
		_, isLate := slices.BinarySearch(late, key)
		return !isLate
	})
	return len(e.awaited) == 0 || s.Stalled
}
