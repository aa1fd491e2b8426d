package tui

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/lockcore/node"
	"dlock/ui/tui/internal/fn"
)

// serverScreen is a screen of 80x24 that shows what a Watch of real servers sees.
type serverScreen struct {
	*testScreen
	test      *testing.T
	lab       *lab.Lab
	clients   []*redis.Client
	inspector *inspect.Inspector
	snapshots chan inspect.Snapshot
}

func newServerScreen(t *testing.T, nodes int, c inspect.Config) *serverScreen {
	t.Helper()
	labtest.NeedServer(t)
	l := labtest.Start(t, lab.Config{Nodes: nodes, Kind: lab.Process})
	opened, err := node.OpenAll(l.URLs(), node.Options{ReadOnly: true, Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.CloseAll(opened) })
	s := &serverScreen{testScreen: newScreen(t, 80, 24, plain, Config{}), test: t, lab: l, inspector: inspect.New(opened, c)}
	for _, n := range l.Nodes() {
		s.clients = append(s.clients, labtest.Client(t, n))
	}
	return s
}

// background runs f until the test ends.
func (s *serverScreen) background(f func(context.Context)) {
	var running sync.WaitGroup
	running.Go(func() { f(s.test.Context()) })
	s.test.Cleanup(running.Wait)
}

// every calls f again and again, as a client that polls or renews does.
func (s *serverScreen) every(d time.Duration, f func(context.Context)) {
	s.background(func(ctx context.Context) {
		for tick := time.Tick(d); ctx.Err() == nil; {
			select {
			case <-tick:
				f(ctx)
			case <-ctx.Done():
			}
		}
	})
}

func (s *serverScreen) set(key, token string, ttl time.Duration) {
	s.test.Helper()
	for _, c := range s.clients {
		if err := c.Set(s.test.Context(), key, token, ttl).Err(); err != nil {
			s.test.Fatal(err)
		}
	}
}

// until shows snapshots until one is as wanted, and returns it.
func (s *serverScreen) until(what string, ok func(inspect.Snapshot) bool) inspect.Snapshot {
	s.test.Helper()
	if s.snapshots == nil {
		s.snapshots = make(chan inspect.Snapshot)
		s.background(func(ctx context.Context) {
			err := s.inspector.Watch(ctx, func(snap inspect.Snapshot) {
				select {
				case s.snapshots <- snap:
				case <-ctx.Done():
				}
			})
			if !errors.Is(err, context.Canceled) {
				s.test.Error(err)
			}
		})
	}
	for limit := time.After(labtest.Patience); ; {
		select {
		case snap := <-s.snapshots:
			s.now = snap.At
			s.load(snap)
			if ok(snap) {
				return snap
			}
		case <-limit:
			s.test.Fatalf("never saw %s:\n%s", what, s.view())
		}
	}
}

// shows reports whether the screen matches, with wrapped lines joined.
func (s *serverScreen) shows(pattern string) bool {
	return regexp.MustCompile(pattern).MatchString(strings.Join(strings.Fields(s.view()), " "))
}

func (s *serverScreen) want(patterns ...string) {
	s.test.Helper()
	for _, p := range patterns {
		if pattern, absent := strings.CutPrefix(p, "!"); s.shows(pattern) == absent {
			s.test.Fatalf("want %q:\n%s", p, s.view())
		}
	}
}

func (s *serverScreen) keys() []string {
	return fn.Map(s.app.locks.IDs, func(id inspect.ID) string { return id.Key })
}

func uuidToken(n int) string { return fmt.Sprintf("7613c2aa-0d4e-4c57-b1f0-%012d", n) }

func TestPolledLocksRankFirstAmongPlainLocks(t *testing.T) {
	t.Parallel()
	s := newServerScreen(t, 1, inspect.Config{})
	for n := range 40 {
		s.set(fmt.Sprintf("lock:job:%02d", n), uuidToken(n), time.Hour)
	}
	polled := []string{"lock:job:37", "lock:job:38"}
	for range 6 {
		s.every(100*time.Millisecond, func(ctx context.Context) {
			for _, key := range polled {
				s.clients[0].SetNX(ctx, key, "waiter", time.Minute)
			}
		})
	}
	for key, period := range map[string]time.Duration{"lock:job:38": 5 * time.Second, "lock:job:01": 300 * time.Millisecond, "lock:job:02": 2 * time.Second} {
		s.every(period, func(ctx context.Context) { s.clients[0].Expire(ctx, key, time.Hour) })
	}
	s.inspector.SetVisible([]string{"lock:job:00", "lock:job:01", "lock:job:02"})

	s.until("all locks", func(snap inspect.Snapshot) bool { return len(snap.Locks) == 40 })
	s.want("waiters unknown for 40 held locks", "!NO PROBLEMS", "!no problems", "!action None needed", "!nobody")
	s.until("both polled locks", func(snap inspect.Snapshot) bool {
		for _, l := range snap.Locks {
			if l.LikelyAwaited() && !slices.Contains(polled, l.ID.Key) {
				t.Fatalf("%s is only read by dlock or renewed", l.ID.Key)
			}
		}
		return s.app.counts.Likely() == 2
	})
	// A slow run has seen job:38 renewed by now. It then looks like a leader with standbys, which does not move up.
	wantFirst := polled
	renewed, _ := s.app.locks.CaseOf(&inspect.Lock{ID: inspect.ID{Key: "lock:job:38"}})
	if renewed.Conclusion == inspect.SeemsLeader {
		wantFirst = polled[:1]
	}
	first := slices.Sorted(slices.Values(s.keys()[:len(wantFirst)]))
	if !slices.Equal(first, wantFirst) {
		t.Errorf("first are %v", first)
	}
	s.want(`job:37 [^●]* likely`, `> ● HELD suspect (lock:)?job:3[78]`, "2 locks with likely waiters")
	s.press("w")
	if len(s.keys()) != 2 {
		t.Errorf("w shows %v", s.keys())
	}
}

func TestLongHoldsAreMarkedOldestFirst(t *testing.T) {
	t.Parallel()
	s := newServerScreen(t, 1, inspect.Config{})
	for key, age := range map[string]time.Duration{"lock:a": 0, "lock:b": time.Hour, "lock:c": 3 * time.Hour} {
		s.set(key, fmt.Sprintf(`{"owner":"web-1","lockedAt":%q}`, time.Now().Add(-age).UTC().Format(time.RFC3339)), time.Hour)
	}
	s.until("the locks", func(snap inspect.Snapshot) bool { return len(snap.Locks) == 3 })
	s.want(`LONG-HELD lock:c .* LONG-HELD lock:b .* HELD lock:a`, "waiters unknown for 3 held locks", "long hold lock:c", "!NO PROBLEMS", "!(?i)check")
	s.app.setFilter("is:stuck")
	if !slices.Equal(s.keys(), []string{"lock:c", "lock:b"}) {
		t.Errorf("is:stuck shows %v", s.keys())
	}
	s.app.setFilter("is:waiting")
	s.want("waiters unknown for 3 held locks")
}

func TestStuckPolledLockIsLikelyBlocking(t *testing.T) {
	t.Parallel()
	l := plainLock("lock:z", "h", time.Minute)
	l.Flags, l.Findings = []inspect.Flag{inspect.Stuck}, []inspect.Finding{{ID: "likely-waiters", Severity: inspect.Medium}}
	s := &serverScreen{testScreen: newScreen(t, 80, 24, plain, Config{}), test: t}
	s.load(onNodes(1, plainLock("lock:a", "h", time.Minute), l))
	s.want(`BLOCKING\? lock:z .* likely .* HELD lock:a`, "Clients are likely waiting", "!None needed")
	if l.Is(inspect.WordBlocking, t0) {
		t.Error("a hint counts for --fail-on blocking")
	}
}

func TestLateRenewerIsNotSilent(t *testing.T) {
	t.Parallel()
	const key, ttl = "lock:redlock", 4 * time.Second
	s := newServerScreen(t, 1, inspect.Config{Interval: 200 * time.Millisecond, StuckAfter: time.Second})
	const token = "9b2d6e1f0a7c9d58e3b4a6c9d0f17e25"
	s.set(key, token, ttl)
	// node-redlock renews with 500 ms left. A busy machine may be late, so SET stands in for that.
	s.until("a renewal", func(snap inspect.Snapshot) bool {
		if len(snap.Locks) == 0 {
			return false
		}
		l := snap.Locks[0]
		left, _ := l.Expiry.Remaining(snap.At)
		if l.Silent(snap.At) || s.shows("idle") {
			t.Fatalf("silent with %v left:\n%s", left, s.view())
		}
		if left < 500*time.Millisecond {
			s.set(key, token, ttl)
		}
		return l.Has(inspect.Stuck) && l.Renewals > 0
	})
}

type earlierReleases struct{ judge.NoMemory }

func (earlierReleases) Groups() inspect.Groups {
	return inspect.Groups{{Pattern: "lock:overrun", Endings: inspect.Endings{Released: 50}}}
}

func TestExpiredAndRetakenLockIsReported(t *testing.T) {
	t.Parallel()
	s := newServerScreen(t, 1, inspect.Config{Interval: 300 * time.Millisecond, Memory: earlierReleases{}})
	// Each waiter takes the lock as soon as the last holder's TTL is over, and never releases it.
	n := 0
	s.every(50*time.Millisecond, func(ctx context.Context) {
		n++
		s.clients[0].SetNX(ctx, "lock:overrun", uuidToken(n), 2*time.Second)
	})
	s.set("lock:released", uuidToken(0), time.Hour)
	s.until("the locks", func(snap inspect.Snapshot) bool { return len(snap.Locks) == 2 })
	s.set("lock:released", uuidToken(1), time.Hour)
	snap := s.until("the next holder", func(inspect.Snapshot) bool { return s.shows(`TWO-HOLDERS\? lock:overrun`) })
	s.want("with no release seen, and was reacquired: its holder at that time.* may still be running", "HELD lock:released", "!NO PROBLEMS")
	if !slices.ContainsFunc(snap.Events, func(e inspect.Event) bool { return e.Retaken() && e.Key == "lock:overrun" }) {
		t.Errorf("events: %+v", snap.Events)
	}
}

func TestHotLockKeepsItsRowAndRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	for state, answers := range map[inspect.State]string{inspect.Split: "hhoof", inspect.Partial: "hffff", inspect.Expired: "hffff"} {
		l := plainLock("lock:a", answers, time.Minute)
		l.State, l.Owners[0].Holds, l.Findings = state, false, []inspect.Finding{{ID: "hot", Severity: inspect.Low}}
		s := &serverScreen{testScreen: newScreen(t, 80, 24, plain, Config{}), test: t}
		s.load(onNodes(5, plainLock("lock:b", "hhhhh", time.Minute), l))
		word := "HELD"
		count := "2 held"
		if state == inspect.Expired {
			word = "FREE"
			count = "1 held"
		}
		s.want(count, word+" lock:a .* HELD lock:b", "!SPLIT|PARTIAL|EXPIRED")
		s.press("down")
		s.want("This lock changes hands", "!Stop")
	}
}

func TestHeaderCountsTheWaitersOfAllLocks(t *testing.T) {
	t.Parallel()
	awaited := func(key string, waiters int, waited time.Duration) *inspect.Lock {
		l := lockOf(key, "hhhhh", inspect.Held, time.Minute)
		l.HeldSince = ago(waited)
		l.Waiters, l.WaiterList = inspect.Known(waiters), []dialect.Waiter{{Token: tokenB, Since: ago(waited)}}
		return &l
	}
	long, short := awaited("lock:a", 2, 12*time.Second), awaited("lock:b", 3, 2*time.Second)
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(onNodes(5, short))
	s.mustShow("1 held   3 clients waiting", "NO PROBLEMS")
	s.load(onNodes(5, long, short))
	s.mustShow("2 held   5 clients waiting, longest 12s", "> ● HELD suspect  lock:a")
}
