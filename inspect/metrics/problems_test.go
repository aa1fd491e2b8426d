package metrics_test

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/metrics"
)

// heldWith is a held lock that has findings with these IDs.
func heldWith(key string, ids ...string) inspect.Lock {
	l := lock(key, inspect.Held)
	for _, id := range ids {
		l.Findings = append(l.Findings, inspect.Finding{ID: id, Severity: inspect.Medium})
	}
	return l
}

func overdue(key string) inspect.Lock { return heldWith(key, evidence.FindingOverdue) }

func snapshotOf(locks ...inspect.Lock) inspect.Snapshot {
	s := picture()
	s.Events, s.Locks = nil, refs(locks...)
	return s
}

func TestStuckStatusesAreProblems(t *testing.T) {
	awaited := overdue("lock:awaited")
	awaited.Waiters = inspect.Known(1)
	c := metrics.New(0)
	c.Observe(snapshotOf(
		overdue("lock:late"), awaited,
		heldWith("lock:polled", evidence.FindingOverdue, evidence.FindingLikelyWaiters),
		heldWith("lock:queue", evidence.FindingConvoy),
		heldWith("lock:cart", evidence.FindingDeadlock),
		heldWith("lock:user", evidence.FindingOverdue, evidence.FindingChained),
		lock("lock:leader", inspect.Held, inspect.Stuck),
	))
	wantLines(t, c,
		`problem{group="late",status="overdue"} 1`, `problem{group="awaited",status="blocking"} 1`,
		`problem{group="polled",status="blocking?"} 1`, `problem{group="queue",status="convoy"} 1`,
		`problem{group="cart",status="deadlock?"} 1`, `!problem{group="user"`, `!problem{group="leader"`, "!dlock_locks_leaked")
}

// leakIn has a leak of this size, whose keys differ in a number.
func leakIn(prefix string, size int) []inspect.Lock {
	locks := []inspect.Lock{heldWith(prefix+"0", evidence.FindingLeak, evidence.FindingOverdue)}
	for n := 1; n < size; n++ {
		locks = append(locks, heldWith(fmt.Sprint(prefix, n), evidence.FindingLeaked, evidence.FindingOverdue))
	}
	return locks
}

func TestALeakIsOneProblemWithItsSize(t *testing.T) {
	c := metrics.New(2)
	c.Observe(snapshotOf(heldWith("lock:a"), heldWith("lock:b")))
	locks := append(leakIn("lock:order:", 300), leakIn("lock:mail:", 7)...)
	c.Observe(snapshotOf(append(locks, heldWith("lock:order:999"))...))
	wantLines(t, c,
		`problem{group="order:*",status="leak"} 1`, `leaked{group="order:*"} 300`, `leaked{group="mail:*"} 7`,
		`!status="leaked"`, `!status="overdue"`)

	c.Observe(snapshotOf())
	wantLines(t, c, "!dlock_locks_leaked", "!dlock_locks_problem")
}

func TestALeakCountsItsLocksWithoutATTL(t *testing.T) {
	locks := append(leakIn("lock:order:", 20), heldWith("lock:order:999")) // the last is not overdue
	for i := range locks {
		locks[i].Flags = []inspect.Flag{inspect.NoExpiry}
	}
	c := metrics.New(0)
	c.Observe(snapshotOf(locks...))
	wantLines(t, c, `problem{group="order:*",status="leak"} 1`, `problem{group="order:*",status="no-expiry"} 20`, `leaked{group="order:*"} 20`)

	locks[0].Muted = true
	c.Observe(snapshotOf(locks...))
	wantLines(t, c, "!dlock_locks_leaked")
}

func TestAMutedLeakHasNoSize(t *testing.T) {
	locks := leakIn("lock:order:", 6)
	for i := range locks {
		locks[i].Muted = true
	}
	c := metrics.New(0)
	c.Observe(snapshotOf(locks...))
	wantLines(t, c, "!dlock_locks_leaked", "!dlock_locks_problem")
}

func TestProblemsTakeThePlacesOfHealthyGroups(t *testing.T) {
	c := metrics.New(4)
	s := snapshotOf(heldWith("lock:big:1"), heldWith("lock:big:2"), heldWith("lock:a"), heldWith("lock:b"))
	s.Endings = map[string]inspect.Endings{"lock:short:*": {Released: 50}}
	c.Observe(s)
	s.Endings = nil
	s.Locks = append(s.Locks, refs(overdue("lock:payout:1"), overdue("lock:report:1"), heldWith("lock:report:2"))...)
	for range 2 {
		c.Observe(s)
		wantLines(t, c,
			`problem{group="payout:*",status="overdue"} 1`, `problem{group="report:*",status="overdue"} 1`, `!problem{group="other"`,
			`locks{group="report:*",state="held"} 2`, `locks{group="big:*",state="held"} 2`, `locks{group="other",state="held"} 2`,
			`{ending="released",group="short:*"} 50`, `!group="a"`, `!group="b"`)
	}
}

func TestAProblemPrecedesTheLargestGroupOfTheFirstScan(t *testing.T) {
	c := metrics.New(1)
	c.Observe(snapshotOf(heldWith("lock:big:1"), heldWith("lock:big:2"), overdue("lock:payout")))
	wantLines(t, c, `problem{group="payout",status="overdue"} 1`, `locks{group="other",state="held"} 2`)
}

func TestTheChosenKeysCountOnceTheFirstScanHasCoveredThem(t *testing.T) {
	found := overdue("billing:lock")
	found.OnlyFound = true
	s := snapshotOf(overdue("lock:payout"), found)
	c := metrics.New(0)
	s.Scan = inspect.Progress{Match: []string{"lock:*"}, Percent: 10, MatchPercent: 99}
	c.Observe(s)
	wantLines(t, c, `!group="payout"`)

	s.Scan.MatchPercent = 100
	c.Observe(s)
	wantLines(t, c, `problem{group="payout",status="overdue"} 1`, "snapshot_blind 1", `!group="billing:lock"`)

	s.Scan = inspect.Progress{Match: []string{"lock:*"}, Passes: 1}
	c.Observe(s)
	wantLines(t, c, `problem{group="payout",status="overdue"} 1`, `problem{group="billing:lock",status="overdue"} 1`)
}

func TestMoreProblemsThanPlaces(t *testing.T) {
	c := metrics.New(2)
	locks := []inspect.Lock{lock("lock:x", inspect.Held, inspect.NoExpiry), overdue("lock:y")}
	c.Observe(snapshotOf(locks...))

	// An overdue lock precedes one without a TTL, but not another overdue lock that has its series.
	c.Observe(snapshotOf(append(locks, overdue("lock:a"), overdue("lock:b"))...))
	wantLines(t, c, `{group="a",status="overdue"} 1`, `{group="y",status="overdue"} 1`,
		`{group="other",status="overdue"} 1`, `{group="other",status="no-expiry"} 1`)
	labels := make(map[string]bool)
	for _, label := range regexp.MustCompile(`group="[^"]*"`).FindAllString(exposition(t, c), -1) {
		labels[label] = true
	}
	if len(labels) != 3 {
		t.Errorf("got %v, want two groups and other", labels)
	}
}

func TestAProblemKeepsItsPlaceAfterItsLockIsGone(t *testing.T) {
	lost := lock("lock:payout", inspect.Expired)
	lost.Findings = []inspect.Finding{{ID: evidence.FindingLost, Severity: inspect.High}}
	c := metrics.New(1)
	c.Observe(snapshotOf(heldWith("lock:payout")))
	s := snapshotOf(lost, heldWith("lock:a"))
	s.At = now.Add(2 * time.Hour)
	c.Observe(s)
	wantLines(t, c, `problem{group="payout",status="lost"} 1`, `!group="a"`)
}

func TestALeakOfManyNamesHasOneSize(t *testing.T) {
	s := snapshotOf(heldWith("lock:user:ann:cart", evidence.FindingLeak))
	for _, name := range []string{"bob", "cy", "di", "ed"} {
		s.Locks = append(s.Locks, refs(heldWith("lock:user:"+name+":cart", evidence.FindingLeaked))...)
	}
	s.Groups = inspect.Groups{{Pattern: "lock:user:*:cart", Folded: true}}
	c := metrics.New(1)
	c.Observe(s)
	wantLines(t, c, `problem{group="user:ann:cart",status="leak"} 1`, `leaked{group="user:ann:cart"} 5`, `!leaked{group="other"`)
}
