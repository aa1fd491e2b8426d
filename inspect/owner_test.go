package inspect

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore/node"
)

// replace makes another client the owner at one stroke, with these options of
// SET.
func (f *field) replace(key, value string, options ...any) {
	f.t.Helper()
	for _, c := range f.clients {
		pipe := c.TxPipeline()
		if len(options) == 0 {
			pipe.Del(f.t.Context(), key)
		}
		pipe.Do(f.t.Context(), append([]any{"set", key, value}, options...)...)
		if _, err := pipe.Exec(f.t.Context()); err != nil {
			f.t.Fatal(err)
		}
	}
}

func ownedBy(value string) func(Lock) bool {
	return func(l Lock) bool {
		o, _ := l.Holder()
		return l.State == Held && o.Token == value
	}
}

// A hand-over that neither the remaining life nor the idle time shows is found
// all the same: it comes right after our reading, which resets the idle time.
func TestHiddenHandOver(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		ttl     time.Duration
		lfu     bool
		options []any
	}{
		{"no expiry", 0, false, nil},
		{"no expiry, no idle time", 0, true, nil},
		{"keeps the expiry", time.Hour, false, []any{"XX", "KEEPTTL"}},
		{"keeps the expiry, no idle time", time.Hour, true, []any{"XX", "KEEPTTL"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			f := newField(t, lab.Process, 1, Config{Interval: MinInterval})
			if tt.lfu {
				if err := f.clients[0].ConfigSet(t.Context(), "maxmemory-policy", "allkeys-lfu").Err(); err != nil {
					t.Fatal(err)
				}
			}
			f.set("lock:a", "OWNER-A", tt.ttl, 1)
			w := f.watch()
			w.untilLock("the first owner", "lock:a", ownedBy("OWNER-A"))
			f.replace("lock:a", "OWNER-B", tt.options...)
			w.untilLock("the second owner", "lock:a", ownedBy("OWNER-B"))
			// Later too, when the value has been read several times.
			f.replace("lock:a", "OWNER-C", tt.options...)
			w.untilLock("the third owner", "lock:a", ownedBy("OWNER-C"))
		})
	}
}

// Get always reads, and what it reads corrects a Watch that would not have
// looked for a long time; so does Refresh.
func TestGetAndRefreshReadValues(t *testing.T) {
	f := newField(t, lab.Process, 3, Config{Interval: time.Hour})
	f.set("lock:a", "OWNER-A", 0, 1, 2, 3)
	w := f.watch()
	w.untilLock("the first owner", "lock:a", ownedBy("OWNER-A"))
	f.replace("lock:a", "OWNER-B")
	snap, err := f.Get(t.Context(), "lock:a")
	if err != nil || !ownedBy("OWNER-B")(lock(t, snap, "lock:a")) {
		t.Fatalf("Get: %v %+v", err, snap.Locks)
	}
	w.until("the second owner, long before the interval is over", func(s Snapshot) bool {
		return ownedBy("OWNER-B")(lock(t, s, "lock:a")) && hasEvent(s.Events, "lock:a", HandedOver)
	})
	f.replace("lock:a", "OWNER-C")
	f.Refresh()
	w.untilLock("the third owner, after a refresh", "lock:a", ownedBy("OWNER-C"))
}

// A node that hangs does not hold back whoever gives up, however long its
// timeout is.
func TestEndOfContextIsAtOnce(t *testing.T) {
	f := newField(t, lab.Embedded, 2, Config{})
	f.set("lock:a", "token", time.Minute, 1, 2)
	n2, _ := f.lab.Node("n2")
	if err := n2.Pause(); err != nil {
		t.Fatal(err)
	}
	for name, look := range map[string]func(*Inspector, context.Context) error{
		"Look":  func(i *Inspector, ctx context.Context) error { _, err := i.Look(ctx); return err },
		"Get":   func(i *Inspector, ctx context.Context) error { _, err := i.Get(ctx, "lock:a"); return err },
		"Watch": func(i *Inspector, ctx context.Context) error { return i.Watch(ctx, func(Snapshot) {}) },
	} {
		t.Run(name, func(t *testing.T) {
			nodes := open(t, f.lab.URLs(), node.Options{Timeout: time.Hour, DialTimeout: time.Hour})
			trips := &lossy{}
			trips.every.Store(math.MaxInt32) // it counts and loses none
			nodes[0].Client().AddHook(trips)
			i := New(nodes, Config{})
			ctx, cancel := context.WithCancel(t.Context())
			done := make(chan error, 1)
			go func() { done <- look(i, ctx) }()
			for trips.asked.Load() < 2 {
				// n1 has answered, so the question to n2 is out.
				if ctx.Err() != nil {
					t.Fatal(ctx.Err())
				}
				select {
				case err := <-done:
					t.Fatalf("ended by itself: %v", err)
				case <-time.After(time.Millisecond):
				}
			}
			cancel()
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		})
	}
	if err := n2.Resume(); err != nil {
		t.Fatal(err)
	}
}

// While a large keyspace is scanned for the first time on healthy nodes, no
// lock is shown in a state that it is not in.
func TestNoFalseStateDuringTheFirstScan(t *testing.T) {
	f := newField(t, lab.Process, 3, Config{Interval: MinInterval, ScanCount: 10, ScanBudget: 0.06})
	const locks = 3000
	f.fill(locks)
	w := f.watch()
	var last Snapshot
	done := func(s Snapshot) bool { return s.Complete && len(s.Locks) == locks }
	advanced := func(s Snapshot) bool {
		for _, l := range s.Locks {
			if l.State != Held || l.Votes.Agree != 3 {
				t.Fatalf("%s is %s, %+v, %+v", l.ID.Key, l.State, l.Votes, l.Copies)
			}
		}
		if s.Scan.Pending > 0 && (s.Complete || !s.Blind()) {
			t.Fatalf("locks are left out and it is not said: %+v", s.Scan)
		}
		return done(s) || len(s.Locks) > len(last.Locks)
	}
	// A slow machine needs more polls and longer ones, so only each step has a time limit.
	for !done(last) {
		last = w.until("more locks", advanced)
	}
	if last.Blind() || last.Scan.Pending != 0 {
		t.Errorf("blind %v, %+v", last.Blind(), last.Scan)
	}
	for _, e := range last.Events {
		// A machine that is slow may cause gaps, but no lock has changed.
		if e.Kind != Gap {
			t.Errorf("%+v", e)
		}
	}
}

func TestBlind(t *testing.T) {
	target := func(up ...NodeState) Target {
		t := Target{Quorum: len(up)/2 + 1}
		for _, s := range up {
			t.Nodes = append(t.Nodes, NodeStatus{State: s})
		}
		return t
	}
	scan := Progress{Match: []string{"lock:*"}, Passes: 1}
	for _, tt := range []struct {
		name string
		snap Snapshot
		want bool
	}{
		{"all is well", Snapshot{Target: target(NodeUp), Scan: scan}, false},
		{"a minority is down", Snapshot{Target: target(NodeUp, NodeReplica, NodeDown), Scan: scan}, false},
		{"a majority is down", Snapshot{Target: target(NodeUp, NodeDenied, NodeDown), Scan: scan}, true},
		{"nothing was scanned for", Snapshot{Target: target(NodeUp)}, false},
		{"the first pass is not over", Snapshot{Target: target(NodeUp), Scan: Progress{Match: scan.Match}}, true},
		{"the scan was cut", Snapshot{Target: target(NodeUp), Scan: Progress{Match: scan.Match, Passes: 3, Cut: true}}, true},
		{"locks were left out", Snapshot{Target: target(NodeUp), Scan: Progress{Match: scan.Match, Passes: 3, Pending: 1}}, true},
	} {
		if got := tt.snap.Blind(); got != tt.want {
			t.Errorf("%s: %v", tt.name, got)
		}
	}
}
