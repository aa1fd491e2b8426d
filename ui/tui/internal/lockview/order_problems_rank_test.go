package lockview

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func withFinding(l *inspect.Lock, id string, severity inspect.Severity) *inspect.Lock {
	l.Findings = append(l.Findings, inspect.Finding{ID: id, Severity: severity})
	return l
}

func withFlag(l *inspect.Lock, f inspect.Flag) *inspect.Lock {
	l.Flags = append(l.Flags, f)
	return l
}

// problemLocks returns a constructor for a lock of each problem status. The argument free makes a lock that changes
// hands free.
func problemLocks() map[string]func(key string, free bool) *inspect.Lock {
	finding := func(id string, severity inspect.Severity) func(string, bool) *inspect.Lock {
		return func(key string, _ bool) *inspect.Lock { return withFinding(oldLock(key), id, severity) }
	}
	changingHands := func(id string, severity inspect.Severity) func(string, bool) *inspect.Lock {
		return func(key string, free bool) *inspect.Lock {
			if free {
				return withFinding(endedLock(key, 0), id, severity)
			}
			return withFinding(heldLock(key), id, severity)
		}
	}
	copies := func(answers string, state inspect.State) func(string, bool) *inspect.Lock {
		return func(key string, _ bool) *inspect.Lock { return new(tuitest.LockOf(key, answers, state, time.Hour)) }
	}
	return map[string]func(string, bool) *inspect.Lock{
		"split":       copies("hhoof", inspect.Split),
		"two-holders": changingHands("overrun", inspect.High),
		"deadlock?":   finding("deadlock", inspect.High),
		"blocking": func(key string, _ bool) *inspect.Lock {
			l := withFinding(oldLock(key), "overdue", inspect.High)
			l.Refused = 1
			return l
		},
		"lost":         finding("lost", inspect.High),
		"blocking?":    finding("unrenewed", inspect.High),
		"convoy":       changingHands("convoy", inspect.Medium),
		"leak":         finding("leak", inspect.Medium),
		"no-expiry":    func(key string, _ bool) *inspect.Lock { return withFlag(oldLock(key), inspect.NoExpiry) },
		"overdue":      finding("overdue", inspect.Medium),
		"overdue?":     finding("renewal-stopped", inspect.High),
		"two-holders?": changingHands("retaken", inspect.Medium),
		"partial":      copies("hhfff", inspect.Partial),
		"unknown":      copies("hhfuu", inspect.Unknown),
		"degraded": func(key string, _ bool) *inspect.Lock {
			return withFlag(copies("hhhff", inspect.Held)(key, false), inspect.Degraded)
		},
		"lost?": func(key string, _ bool) *inspect.Lock { return withFinding(endedLock(key, 0), "lost", inspect.Medium) },
	}
}

func TestProblemsOfOneStatusKeepTheirOrderForFiveMinutes(t *testing.T) {
	t.Parallel()
	makers := problemLocks()
	for _, status := range inspect.Statuses() {
		if !status.Problem() {
			continue
		}
		makeLock := makers[status.String()]
		if makeLock == nil {
			t.Fatalf("no lock has the status %s", status)
		}
		for seed := range uint64(2) {
			random := rand.New(rand.NewPCG(seed, 1))
			v := new(View)
			var first string
			for second := range 300 {
				locks := []*inspect.Lock{heldLock("a-healthy")}
				for _, key := range []string{"import", "payout", "stock"} {
					l := makeLock(key, random.IntN(3) == 0)
					l.HeldSince = tuitest.Ago(5*time.Minute + time.Duration(random.IntN(3000))*time.Millisecond)
					// Waiters would make an overdue lock a blocking one.
					if status.Name != inspect.StatusOverdue {
						l.Waiters = inspect.Known(random.IntN(2) * random.IntN(50))
						l.Refused += random.IntN(2) * second
					}
					// A degraded lock is ranked by its hold, which its first waiter makes a suspect.
					if status.Name == inspect.StatusDegraded && second == 0 {
						l.Waiters = inspect.Known(1)
					}
					if l.Status() != status {
						t.Fatalf("a lock for %s is %s", status, l.Status())
					}
					locks = append(locks, l)
				}
				got := orderAt(v, second, locks...)
				if second == 0 {
					first = got
				}
				if got != first || !strings.HasSuffix(got, "a-healthy") {
					t.Fatalf("%s, seed %d: %s after %d s, and at first %s", status, seed, got, second, first)
				}
			}
		}
	}
}

func TestLeaksKeepTheirOrderWhileTheirLocksExpire(t *testing.T) {
	t.Parallel()
	v := new(View)
	for second := range 300 {
		var locks []*inspect.Lock
		for phase, group := range []string{"cart", "order"} {
			oldest := (second + 5*phase) / 10
			for n := oldest; n < oldest+5; n++ {
				l := withFinding(oldLock(fmt.Sprintf("%s:%d", group, 1000+n)), "leaked", inspect.Low)
				l.HeldSince = after(10*n - 5*phase - 300)
				if n == oldest {
					l.Findings = []inspect.Finding{{ID: "leak", Severity: inspect.Medium}}
				}
				locks = append(locks, l)
			}
		}
		got := orderAt(v, second, locks...)
		if !strings.HasPrefix(got, "order:") {
			t.Fatalf("after %d s: %s", second, got)
		}
	}
}

func TestARowMovesWhenItsStatusChanges(t *testing.T) {
	t.Parallel()
	v := new(View)
	overdue := problemLocks()["overdue"]
	orderAt(v, 0, overdue("a", false), overdue("b", false))
	got := orderAt(v, 1, overdue("a", false), problemLocks()["blocking"]("b", false))
	if got != "b a" {
		t.Error(got)
	}
}

func TestAReleasedLockKeepsItsRowAndLaneWhileItsQueueDrains(t *testing.T) {
	t.Parallel()
	const key = "order:7"
	blocking := func(key string, waiters int) *inspect.Lock {
		return withFinding(withWaiters(key, waiters), "overdue", inspect.High)
	}
	for name, c := range map[string]struct {
		isChosen bool
		wantRow  int
	}{
		"by the user":       {true, 0},
		"by another client": {false, 1}, // the panel is about the first row, which must be a problem
	} {
		v := new(View)
		others := append(groupOfLocks("order", 40), heldLock("a"), blocking("payout", 1))
		show(v, snapshotAt(0, append(slices.Clip(others), blocking(key, 8))...), 120, 36)
		if c.isChosen {
			v.MovedAt = after(0)
		}
		for second := 1; second <= 70; second++ {
			l := heldLock(key)
			if second%5 == 1 {
				l = endedLock(key, second)
			}
			l.HeldSince = after(second)
			l.Waiters = inspect.Known(max(0, 8-second/5))
			show(v, snapshotAt(second, append(slices.Clip(others), l)...), 120, 36)

			at := slices.Index(v.IDs, l.ID)
			hasLane := slices.ContainsFunc(v.laneRows(mostLanes), func(r row) bool { return r.lock == l })
			_, isCase := v.CaseOf(l)
			switch {
			case second <= 45 && (at != c.wantRow || !hasLane):
				t.Fatalf("%s, after %d s: row %d, lane %t", name, second, at, hasLane)
			case second >= 40 && isCase:
				t.Fatalf("%s, after %d s: it is still a problem or a suspect", name, second)
			case second == 70 && at == c.wantRow:
				t.Errorf("%s: it keeps its place without a queue", name)
			}
		}
	}
}

func TestTracedWaitersKeepTheirOrder(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 1))
	for range 20 {
		var waiters []inspect.TracedClient
		for _, n := range random.Perm(3) {
			addr := fmt.Sprintf("10.0.0.%d:%d", 9+n, 1024+random.IntN(60000))
			waiters = append(waiters, inspect.TracedClient{Addr: addr, Certain: true, Count: 1})
		}
		l := heldLock("lock:a").WithTraceResult(inspect.TraceResult{At: tuitest.Now, Waiters: waiters})
		sc := tuitest.ContextOf(new(snapshotAt(0, l)), 120, 36)
		got := new(infoPanel).waitingFact(sc, l).Text
		if got != "10.0.0.9, 10.0.0.10 and 1 more" {
			t.Fatal(got)
		}
	}
}
