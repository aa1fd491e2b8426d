package who

import (
	"slices"

	"dlock/inspect"
)

// AddWanted returns the snapshot with the suspects that no scan lists: keys that do not look like
// locks, and that clients only fail to acquire. dlock why lists them too. The original is not changed.
func (r *Results) AddWanted(s inspect.Snapshot) inspect.Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	wanted := make(map[string]*inspect.Lock)
	for key, x := range r.locks {
		onlyFails := x.Acquisitions == 0 && x.FailedAttempts > 0 && s.At.Sub(x.At) < turnoverTime
		if !onlyFails || x.State.State != inspect.Held || x.State.IsCertain() {
			continue
		}
		verdict := s.Assess(x.withSamples())
		if verdict.Suspect() || verdict.Status.Problem() {
			wanted[key] = x.State
		}
	}
	for i := 0; i < len(s.Locks) && len(wanted) > 0; i++ {
		delete(wanted, s.Locks[i].ID.Key)
	}
	s.Locks = slices.Clip(s.Locks) // so that the first insertion copies them
	for _, l := range wanted {
		at, _ := slices.BinarySearchFunc(s.Locks, l, inspect.CompareLocks)
		s.Locks = slices.Insert(s.Locks, at, l)
	}
	return s
}
