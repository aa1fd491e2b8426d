package who

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// Traced returns the lock's holds and waits, or nil if it has none.
func (l Lock) Traced() *inspect.Traced {
	const mostWaits = 50 // each snapshot of a recording has the list
	if len(l.Holds)+len(l.Waiters) == 0 {
		return nil
	}
	t := &inspect.Traced{TakenOver: l.takenOver}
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

// traced is [Lock.Traced] with the earlier holds.
func (x *result) traced() *inspect.Traced {
	t := x.Traced()
	if t != nil && len(x.earlier) > 0 {
		t.Holds = slices.Concat(x.earlier, t.Holds)
	}
	return t
}

// holdsBefore returns the ended holds that a newer result no longer lists, as far as a live view's
// lanes reach back. x may be nil.
func (x *result) holdsBefore(newer Lock) []inspect.TracedHold {
	const mostHolds, longest = 48, 2 * time.Minute
	if x == nil || len(x.Holds) == 0 || len(newer.Holds) < trace.MaxHistory {
		return nil
	}
	first := newer.Holds[0]
	earlier := slices.DeleteFunc(x.traced().Holds, func(h inspect.TracedHold) bool {
		isListed := !h.Start.Before(first.Start) || h.TokenHash == first.TokenHash && h.End.After(first.Start)
		return isListed || h.End.IsZero() || newer.At.Sub(h.End) > longest
	})
	return earlier[max(0, len(earlier)-mostHolds):]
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
			with.Traced = x.traced()
			s.Locks[i] = &with
		}
	}
	return s
}
