package who

import (
	"slices"

	"dlock/inspect"
)

// Traced returns the lock's holds and waits, or nil if it has none.
func (l Lock) Traced() *inspect.Traced {
	const mostWaits = 50 // each snapshot of a recording has the list
	if len(l.Holds)+len(l.Waiters) == 0 {
		return nil
	}
	t := new(inspect.Traced)
	for _, h := range l.Holds {
		t.Holds = append(t.Holds, inspect.NewTracedHold(h, l.Group))
	}
	for _, w := range l.Waiters {
		wait := inspect.TracedWait{Addr: w.Addr, First: w.first, Last: w.Last}
		if w.Certainty == Certain {
			wait.Count = w.Count
		}
		if w.Certainty == Certain && w.retrying {
			wait.Last = l.At
		}
		if len(t.Waits) < mostWaits {
			t.Waits = append(t.Waits, wait)
		}
	}
	return t
}

// AddTraced returns the snapshot with the traced holds and waits in its locks. The original is not changed.
func (r *Results) AddTraced(s inspect.Snapshot) inspect.Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.locks) == 0 {
		return s
	}
	s.Locks = slices.Clone(s.Locks)
	for i, l := range s.Locks {
		if x := r.locks[l.ID.Key]; x != nil {
			with := *l
			with.Traced = x.Traced()
			s.Locks[i] = &with
		}
	}
	return s
}
