package inspect

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// Among twenty thousand locks a change of one that is visible is in the next
// snapshot, and one that is not comes in its turn.
func TestWatchManyLocks(t *testing.T) {
	t.Parallel()
	locks := labtest.Size(inTurnFrom+1000, 20_000)
	hidden := fmt.Sprint("lock:", locks-1)
	f := newField(t, lab.Process, 3, Config{Interval: 300 * time.Millisecond, Tombstone: 2 * time.Second, ScanBudget: 0.2})
	f.fill(locks)
	w := f.watch()
	w.until("all of them", func(s Snapshot) bool { return len(s.Locks) == locks && s.Complete })
	f.SetVisible([]string{"lock:7", "lock:8"})
	w.until("a turn", func(s Snapshot) bool { return !s.Scan.Oldest.IsZero() })

	f.set("lock:7", "another", time.Hour, 1, 2, 3)
	f.set(hidden, "another", time.Hour, 1, 2, 3)
	// The poll under way may not show it, and the next one does.
	w.untilAllReply()
	s := w.untilAllReply()
	l := lock(t, s, "lock:7")
	if o, _ := l.Holder(); o.Token != "another" || l.Votes.Agree != 3 {
		t.Errorf("a visible lock is not read in each poll: %+v", l)
	}
	if len(s.Locks) != locks || s.Target.Nodes[0].Locks.Value != locks {
		t.Errorf("%d locks, %+v", len(s.Locks), s.Target.Nodes[0].Locks)
	}
	w.until("the other one, in its turn", func(s Snapshot) bool {
		l := lock(t, s, hidden)
		o, _ := l.Holder()
		return o.Token == "another"
	})
	f.del("lock:7", 1, 2, 3)
	last := w.untilLock("gone", "lock:7", func(l Lock) bool { return l.State == Expired })
	if last.GoneAt.IsZero() {
		t.Errorf("%+v", last)
	}
	w.until("its stone goes, too", func(s Snapshot) bool { return len(s.Locks) == locks-1 && s.Target.Nodes[0].Locks.Value == locks-1 })
}

// untilAllReply returns the first snapshot that has a reply of each node from after the call.
func (w *watching) untilAllReply() Snapshot {
	w.t.Helper()
	called := time.Now()
	return w.until("a new reply of each node", func(s Snapshot) bool {
		for n := range s.Target.Nodes {
			isNew := func(l *Lock) bool { return l.Copies[n].SampledAt.After(called) }
			if !slices.ContainsFunc(s.Locks, isNew) {
				return false
			}
		}
		return true
	})
}

// A node that answers is up, however many locks there are and though one answer
// of some is lost: it does not fall for that, and when it was away it is back with
// its first answers, and is asked about everything in pieces.
func TestNodeThatLosesAnswersIsUp(t *testing.T) {
	t.Parallel()
	locks := labtest.Size(inTurnFrom+1000, 3*inTurnFrom)
	f := newField(t, lab.Process, 3, Config{Interval: 300 * time.Millisecond, ScanBudget: 0.5})
	f.fill(locks)
	third := &lossy{}
	f.nodes[2].Client().AddHook(third)
	w := f.watch()
	whole := func(s Snapshot) bool { return len(s.Locks) == locks && s.Complete }
	w.until("all of them", whole)

	third.every.Store(1)
	w.until("it is down", func(s Snapshot) bool { return s.Target.Nodes[2].State == NodeDown })
	answers := time.Now() // from here on
	third.every.Store(5)
	f.Refresh()
	back := w.until("it is back", func(s Snapshot) bool { return s.Target.Nodes[2].State == NodeUp })
	since := back.Target.Nodes[2].Since
	settled := w.until("all was asked about again", func(s Snapshot) bool {
		for _, l := range s.Locks {
			if c := l.Copies[2]; c.Answer == AnswerHeld && c.SampledAt.Before(answers) {
				t.Fatalf("%s: what it told before it was away counts: %+v", l.ID.Key, c)
			}
		}
		return whole(s) && s.Locks[locks-1].Votes.Agree == 3
	})
	for range labtest.Size(5, 10) {
		settled = w.until("the next", func(Snapshot) bool { return true })
	}
	if n := settled.Target.Nodes[2]; !n.Since.Equal(since) || n.State != NodeUp {
		t.Errorf("it fell meanwhile: %s since %v, and was back at %v", n.State, n.Since, since)
	}
}

// Where the next scan is far away, a lock is found at once whose name was seen
// before, and it is known that it was free.
func TestNamesThatWereSeenAreFoundAtOnce(t *testing.T) {
	f := newField(t, lab.Embedded, 3, Config{Interval: MinInterval, Tombstone: time.Millisecond, ScanBudget: 1e-7})
	f.set("lock:nightly", "first", time.Hour, 1, 2, 3)
	w := f.watch()
	w.until("the first", func(s Snapshot) bool { return len(s.Locks) == 1 && s.Complete })
	f.del("lock:nightly", 1, 2, 3)
	w.until("its end", func(s Snapshot) bool { return len(s.Locks) == 0 })
	f.set("lock:nightly", "second", time.Hour, 1, 2, 3)
	s := w.until("the second", func(s Snapshot) bool {
		return len(s.Locks) == 1 && s.Locks[0].State == Held && s.Locks[0].Owners[0].Token == "second"
	})
	if !hasEvent(s.Events, "lock:nightly", Taken) {
		t.Errorf("%+v", s.Events)
	}
}
