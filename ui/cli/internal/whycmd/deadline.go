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
}

func (e *extension) isOver(s *diagnosis.Survey) bool {
	late := slices.Concat(s.FoundLate(), s.LateLeftovers())
	slices.Sort(late)
	if !e.hasBegun {
		e.hasBegun = true
		e.awaited = slices.Clone(late)
	}
	e.awaited = slices.DeleteFunc(e.awaited, func(key string) bool {
		_, isLate := slices.BinarySearch(late, key)
		return !isLate
	})
	return len(e.awaited) == 0 || s.Stalled
}
