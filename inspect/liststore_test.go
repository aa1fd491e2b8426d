package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// listStore is another kind of store than Redis: it lists all its locks in one answer, as a
// database does. Describe, Look and Release are all that the inspector needs of it.
type listStore struct {
	name string
	mu   sync.Mutex
	down bool
	// lines has for each lock its holder and then its waiters. The holder's lease ends at end.
	lines map[string][]string
	end   time.Time
}

func (s *listStore) Describe() store.Description {
	return store.Description{Name: s.name, Addr: "list", Timeout: time.Second}
}

func (s *listStore) Look(_ context.Context, q store.Request) store.Report {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return store.Report{Err: errors.New("the list is closed")}
	}
	locks := make(map[string]evidence.Sample)
	for key, line := range s.lines {
		held := dialect.Decoded{Library: "list", Kind: dialect.Mutex, Holders: []dialect.Holder{{Token: "grant of " + line[0], Owner: line[0]}}}
		release := func(e dialect.Entry, h dialect.Holder) (string, error) {
			return "REVOKE " + e.Key + " FROM " + h.Owner, nil
		}
		locks[key] = evidence.Sample{
			Presence: evidence.Present, Life: time.Until(s.end), Reading: evidence.Listed(dialect.Entry{Key: key, Type: "row"}, held, release),
			Beside: evidence.BesideOf(dialect.Extra{Waiting: len(line) - 1, WaitingKnown: true}),
		}
	}
	return q.AnswerFrom(locks, &evidence.Trip{Sent: time.Now(), Received: time.Now()})
}

func (s *listStore) Release(_ context.Context, a evidence.Action) (dialect.Effect, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch line := s.lines[a.Key]; {
	case len(line) == 0:
		return dialect.Gone, nil
	case a.Token != "grant of "+line[0]:
		return dialect.Other, nil
	case len(line) == 1:
		delete(s.lines, a.Key)
	default:
		s.lines[a.Key] = line[1:]
	}
	return dialect.Deleted, nil
}

func (s *listStore) change(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

func newListStore(name string, lines map[string][]string) *listStore {
	return &listStore{name: name, lines: lines, end: time.Now().Add(time.Hour)}
}

func TestAnotherStoreIsListed(t *testing.T) {
	// In Redis the second name would be a companion's.
	const queue = "lock:queue:{lock:orders}"
	i := Open([]store.Server{newListStore("db", map[string][]string{"lock:orders": {"ann", "bob", "cy"}, queue: {"dee"}, "other": {"eve"}})}, Config{})
	for name, list := range map[string]func() (Snapshot, error){
		"Look": func() (Snapshot, error) { return i.Look(t.Context()) },
		"Get":  func() (Snapshot, error) { return i.Get(t.Context(), "lock:orders", queue) },
		"Stream": func() (Snapshot, error) {
			var all []*Lock
			snap, err := i.Stream(t.Context(), func(_ time.Time, locks []*Lock) error { all = append(all, locks...); return nil })
			snap.Locks = all
			return snap, err
		},
	} {
		snap, err := list()
		if err != nil || !snap.Complete || len(snap.Locks) != 2 || len(snap.Findings) > 0 || lock(t, snap, queue).State != Held {
			t.Fatalf("%s: %+v, %v", name, snap, err)
		}
		if l := lock(t, snap, "lock:orders"); l.State != Held || l.Library != "list" ||
			l.Owners[0].Name != "ann" || l.Waiters != Known(2) || len(l.Findings) > 0 {
			t.Errorf("%s: %+v", name, l)
		}
	}
}

func TestOtherStoresVote(t *testing.T) {
	var servers []store.Server
	for n, holder := range []string{"ann", "ann", "bob"} {
		servers = append(servers, newListStore(fmt.Sprint("db", n), map[string][]string{"lock:a": {holder}}))
	}
	snap, err := Open(servers, Config{}).Look(t.Context())
	if l := lock(t, snap, "lock:a"); err != nil || l.State != Held || l.Votes != (Votes{Need: 2, Agree: 2, Of: 3}) || !l.Has(Leftover) {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestAnotherStoreIsWatchedAndReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newListStore("db", map[string][]string{})
		i := Open([]store.Server{s}, Config{})
		w := watchOf(t, i)
		heldBy := func(owner string) Lock {
			return w.untilLock("held by "+owner, "lock:a", func(l Lock) bool { return l.State == Held && l.Owners[0].Name == owner })
		}
		w.until("the first look", func(s Snapshot) bool { return s.Complete })
		s.change(func() { s.lines["lock:a"] = []string{"ann", "bob"} })
		heldBy("ann")
		s.change(func() { s.down = true })
		w.untilLock("in doubt", "lock:a", func(l Lock) bool { return l.State == Unknown && l.Copies[0].Error == "the list is closed" })
		s.change(func() { s.down = false })

		for _, c := range []struct {
			owner string
			freed bool
			again Outcome
		}{{"ann", false, OutChanged}, {"bob", true, OutAlreadyGone}} {
			p, err := PlanRelease(heldBy(c.owner), "grant of "+c.owner)
			if err != nil || p.Weak || p.Steps[0].Command != "REVOKE lock:a FROM "+c.owner || !slices.Equal(p.Keys(), []string{"lock:a"}) {
				t.Fatalf("%+v, %v", p, err)
			}
			if r := i.Execute(t.Context(), p, false); r.Outcome != OutReleased || r.Freed != c.freed {
				t.Errorf("%s: %+v", c.owner, r)
			}
			if r := i.Execute(t.Context(), p, false); r.Outcome != c.again {
				t.Errorf("%s once more: %+v", c.owner, r)
			}
		}
		events := w.until("the end", func(s Snapshot) bool { return hasEvent(s.Events, "lock:a", Released) }).Events
		got := slices.DeleteFunc(kinds(events, "lock:a"), func(k EventKind) bool { return k == Operator })
		if !slices.Equal(got, []EventKind{Taken, HandedOver, Released}) ||
			!slices.Equal(kinds(events, ""), []EventKind{NodeFell, NodeWentUp}) || !hasEvent(events, "lock:a", Operator) {
			t.Errorf("%+v", events)
		}
	})
}
