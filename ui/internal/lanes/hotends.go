package lanes

import (
	"slices"
	"time"

	"dlock/inspect"
)

// HotEnds remembers when locks stopped being hot. An event says when a lock becomes hot, but only
// consecutive snapshots show how long that lasted. The zero value is empty.
type HotEnds struct {
	// updatedAt is the time of the last snapshot. hot has its hot locks, and for those that were free since when.
	updatedAt time.Time
	hot       map[inspect.ID]time.Time
	ends      []hotEnd // oldest first
}

// hotEnd is the end of one period in which a lock was hot.
type hotEnd struct {
	lock inspect.ID
	// at is the time of the first snapshot in which the lock was not hot.
	at time.Time
	// freeSince is zero unless the lock was free by then. A free lock stays hot for some refreshes.
	freeSince time.Time
}

// maxHotEnds is about the number of events in a snapshot. An end is of no use without the event of its beginning.
const maxHotEnds = 5000

// Update takes the next snapshot.
func (h *HotEnds) Update(s *inspect.Snapshot) {
	before := h.hot
	previous := h.updatedAt
	h.hot = nil
	h.updatedAt = s.At
	elapsed := s.At.Sub(previous)
	switch {
	case elapsed < 0: // a replay has gone back, and will record those ends again
		h.ends = slices.DeleteFunc(h.ends, func(e hotEnd) bool { return e.at.After(s.At) })
		before = nil
	case elapsed > pollLag(s): // the locks may have calmed down at any time in between
		before = nil
	case len(before) == 0 && !becameHot(s, previous): // saves a pass over all locks
		return
	}

	h.hot = make(map[inspect.ID]time.Time, len(before))
	for _, l := range s.Locks {
		if l.Hot() {
			h.hot[l.ID] = freeSince(l)
		}
	}
	for id, free := range before {
		_, stillHot := h.hot[id]
		if !stillHot {
			h.ends = append(h.ends, hotEnd{id, s.At, free})
		}
	}
	h.ends = h.ends[max(0, len(h.ends)-maxHotEnds):]
}

// becameHot reports whether a lock may have become hot since a time.
func becameHot(s *inspect.Snapshot, since time.Time) bool {
	since = since.Add(-pollLag(s)) // an event has the time of the replies, which may precede an earlier snapshot
	for i := len(s.Events) - 1; i >= 0 && s.Events[i].At.After(since); i-- {
		if s.Events[i].Hot() {
			return true
		}
	}
	return false
}

func freeSince(l *inspect.Lock) time.Time {
	if l.State != inspect.Expired {
		return time.Time{}
	}
	return l.GoneAt
}

// of returns the ends of one lock, oldest first. h may be nil.
func (h *HotEnds) of(id inspect.ID) (ends []hotEnd) {
	if h == nil {
		return nil
	}
	for _, e := range h.ends {
		if e.lock == id {
			ends = append(ends, e)
		}
	}
	return ends
}
