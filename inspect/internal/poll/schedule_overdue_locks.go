package poll

import (
	"fmt"
	"time"

	"dlock/inspect/internal/lockcache"
	"dlock/inspect/judge"
)

// droppedFor is how long snapshots go on reporting that overdue locks were removed from the table without a read. It is
// also the least time between two events that report such a removal.
const droppedFor = time.Minute

const (
	maxTombstones  = 8000
	shortTombstone = 2 * time.Second
)

// overdueLocks keeps the table bounded when locks are acquired faster than the budget lets a Watch read them. A lock
// past its expiry is read before the others. If it is still unread one interval after its expiry, it is dropped from
// the table. If it was in fact renewed, the scan finds it again.
type overdueLocks struct {
	keys              []*knownKey // in the order in which they became overdue
	now               time.Time   // of the current snapshot
	scanned           bool        // the first scan is over
	dropped, reported time.Time
}

// overdue reports whether the last known expiry of a held lock has passed.
func overdue(l *judge.Lock, now time.Time) bool {
	return l.State == judge.Held && lockcache.Overdue(l, now)
}

// droppable reports whether k is a lock past its expiry that may be removed from the table without a read. Removal is
// meant for the many new, short locks that fill the table. So a lock is kept if it is visible, was found by the first
// scan, or was seen renewed; otherwise dlock would forget how long it has been held.
func (t *watchScheduler) droppable(k *knownKey, now time.Time) bool {
	if k.dropped || k.lock == nil {
		return false
	}
	if !k.schedule.late || k.schedule.seen == t.polls {
		return false
	}
	return k.lock.Renewals == 0 && overdue(k.lock, now)
}

func (t *watchScheduler) queueIfOverdue(k *knownKey) {
	if t.rotation.on && t.droppable(k, t.overdue.now) {
		t.rotation.prioritise(k)
		t.overdue.keys = append(t.overdue.keys, k)
	}
}

// dropOverdue drops the locks whose expiry passed at least one interval ago, and that have not been read since.
func (t *watchScheduler) dropOverdue(p *draft) {
	o := &t.overdue
	count := 0
	for ; len(o.keys) > 0; o.keys = o.keys[1:] {
		k := o.keys[0]
		if !t.droppable(k, p.At) {
			continue
		}
		if p.At.Sub(k.lock.Expiry.At) < p.Interval {
			break
		}
		if !k.dirty {
			t.history.Unread(k.lock, p.At)
			t.gone = append(t.gone, k.lock)
			t.drop(k.key)
			t.deadlines.remove(k) // or the heap would keep k in memory for up to Config.StuckAfter
			count++
		}
	}
	if count == 0 {
		return
	}
	o.dropped = p.At
	if p.At.Sub(o.reported) >= droppedFor {
		o.reported = p.At
		const cause = "locks are acquired faster than the scan budget lets dlock read them"
		text := fmt.Sprintf("%s; the end of %d or more was not seen", cause, count)
		t.history.Add(judge.Event{At: p.At, Kind: judge.Gap, Text: text})
	}
}

// countTombstones counts the ended locks that are still listed, and shortens Config.Tombstone while there are very
// many. Under heavy churn they would take most of the memory and of the budget for reads.
func (t *watchScheduler) countTombstones(before, after *judge.Lock) {
	if before != nil && before.State == judge.Expired {
		t.ended--
	}
	if after != nil && after.State == judge.Expired {
		t.ended++
	}
	t.history.Tombstone = t.inspector.config.Tombstone
	if t.ended > maxTombstones {
		t.history.Tombstone = min(t.history.Tombstone, shortTombstone)
	}
}

func (o *overdueLocks) finish(s *judge.Snapshot) {
	o.scanned = s.Scan.Passes > 0
	if s.At.Sub(o.dropped) < droppedFor {
		s.Scan.Dropped = o.dropped
	}
}
