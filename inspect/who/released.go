package who

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// KeepReleased returns the snapshot with the released locks that it no longer lists, although the trace
// shows that they are still in use: their holds are too short for most polls. The original is not
// changed.
func (r *Results) KeepReleased(s inspect.Snapshot) inspect.Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	listed := make(map[*result]bool)
	for _, l := range s.Locks {
		x := r.locks[l.ID.Key]
		if x == nil {
			continue
		}
		listed[x] = true
		x.released = nil
		if l.IsCertain() && l.Status().Name == inspect.StatusReleased {
			x.released = l
		}
	}

	s.Locks = slices.Clip(s.Locks) // so that the first insertion copies them
	for _, x := range r.locks {
		isRecent := func(h trace.Hold) bool {
			return h.Start.After(x.released.GoneAt) && s.At.Sub(h.End) < turnoverTime
		}
		if listed[x] || x.released == nil || !slices.ContainsFunc(x.Holds, isRecent) {
			continue
		}
		l := *x.released
		// No poll updates these fields.
		l.Waiters = inspect.Maybe[int]{}
		l.WaiterList = nil
		l.Refused = 0
		l.Findings = nil
		at, _ := slices.BinarySearchFunc(s.Locks, &l, inspect.CompareLocks)
		s.Locks = slices.Insert(s.Locks, at, &l)
	}
	return s
}
