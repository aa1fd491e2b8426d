package who

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// heldLock is a stuck lock as read at a time. ttl counts from the epoch, and is 0 for none.
func heldLock(token string, ttl, at time.Duration) *inspect.Lock {
	l := &inspect.Lock{
		ID: inspect.ID{Key: "k"}, State: inspect.Held, Flags: []inspect.Flag{inspect.Stuck}, Expiry: inspect.Expiry{Never: true},
		Owners: []inspect.Owner{{Token: token, Holds: true, Votes: []string{"n1"}}}, Copies: []inspect.Copy{{SampledAt: epoch.Add(at)}},
	}
	if ttl > 0 {
		l.Expiry = inspect.Expiry{At: epoch.Add(ttl)}
	}
	return l
}

func traceSummary(l *inspect.Lock) string {
	if l.TraceResult == nil {
		return "nothing"
	}
	var parts []string
	for _, c := range slices.Concat(l.TraceResult.Holders, l.TraceResult.Waiters) {
		role := map[bool]string{true: "holds", false: "waits"}[c.Token != ""]
		parts = append(parts, fmt.Sprint(c.Host()[7:], " ", role, map[bool]string{false: "?"}[c.Certain]))
	}
	if l.Blocking() {
		parts = append(parts, "blocking")
	}
	return strings.Join(parts, ", ")
}

func TestResultsLastAsLongAsTheirHold(t *testing.T) {
	const s = time.Second
	const (
		tokens    = "0 1 SET k $A NX EX 10; 100 2 SET k $B NX EX 10; 200 2 SET k $B NX EX 10"
		constants = "0 1 SET k 1 NX EX 10; 100 2 SET k 1 NX EX 10; 200 2 SET k 1 NX EX 10"
		turnover  = "0 3 SET k $C NX EX 10; 5 3 DEL k; 10 1 SET k $A NX PX 9990; 100 2 SET k $B NX EX 10; 200 2 SET k $B NX EX 10"
	)
	type step struct {
		token   string
		ttl, at time.Duration
		want    string
	}
	for _, c := range []struct {
		name, rows, stored string
		ttl                time.Duration
		steps              []step
	}{
		{"a unique token", tokens, tokenA, 10 * s, []step{
			{tokenC, 9 * s, 0, "nothing"}, // a snapshot from before the sample
			{tokenA, 10 * s, 2 * s, "1 holds, 2 waits, blocking"},
			{tokenA, 3600 * s, 3590 * s, "1 holds, 2 waits, blocking"},
			{tokenB, 3610 * s, 3600 * s, "nothing"},
			{tokenA, 3620 * s, 3610 * s, "nothing"},
		}},
		{"a constant", constants, "1", 10 * s, []step{
			{"1", 10 * s, 2 * s, "1 holds?, 2 waits, blocking"},
			{"1", 13 * s, 3 * s, "2 waits?"},
			{"1", 23 * s, 13 * s, "nothing"},
		}},
		{"a constant without a TTL", "0 3 DEL k; 5 1 SETNX k 1; 100 2 SETNX k 1; 200 2 SETNX k 1", "1", 0, []step{
			{"1", 0, 60 * s, "2 waits, blocking"},
		}},
		{"a lock that changes hands", turnover, tokenA, 10 * s, []step{
			{tokenC, 12 * s, 2 * s, "2 waits?"},
			{tokenB, 30 * s, 20 * s, "nothing"},
		}},
	} {
		l := play(t, newReplay(), 1, c.rows, c.stored, int(c.ttl.Milliseconds()))
		l.Key, l.State, l.At = "k", heldLock(c.stored, c.ttl, s), epoch.Add(s)
		var r Results
		r.Set(Report{Locks: []Lock{l}})
		for i, step := range c.steps {
			before := inspect.Snapshot{At: epoch.Add(step.at), Locks: []*inspect.Lock{heldLock(step.token, step.ttl, step.at)}}
			if got := traceSummary(r.AddTo(before).Locks[0]); got != step.want || before.Locks[0].TraceResult != nil {
				t.Errorf("%s, step %d: %q, want %q", c.name, i, got, step.want)
			}
		}
	}
}

func TestAWaiterThatStopsRetryingIsNotCounted(t *testing.T) {
	tr := newReplay()
	play(t, tr, 1, "100 2 SET k $B NX EX 10; 200 2 SET k $B NX EX 10", tokenA, 60000)
	for n, want := range []string{"2 waits, blocking", "2 waits, blocking", ""} {
		l := play(t, tr, n+2, "0 9 PING", tokenA, 60000)
		l.Key, l.State, l.At = "k", heldLock(tokenA, time.Minute, 0), epoch.Add(time.Duration(n+2)*time.Second)
		var r Results
		r.Set(Report{Locks: []Lock{l}})
		if got := traceSummary(r.AddTo(inspect.Snapshot{At: l.At, Locks: []*inspect.Lock{l.State}}).Locks[0]); got != want {
			t.Errorf("after %d s: %q, want %q", n+2, got, want)
		}
	}
}

func TestListeningGoesOnWhileARenewalIsDue(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name           string
		since, first   time.Duration
		extended, want bool
	}{
		{"a TTL of 30 s", s, 29 * s, false, true},
		{"a TTL of 10 min", s, 600 * s, false, false},
		{"no TTL", s, 0, false, false},
		{"renewed by a bare EXPIRE", s, 10 * s, true, false},
		{"a later hold", 11 * s, 21 * s, false, false},
	} {
		f := followed{since: epoch.Add(c.since), firstExpiry: heldLock("", c.first, 0).Expiry, replayed: trace.Lock{Extended: c.extended}}
		if got := f.renewalExpected(epoch); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestOnlyAProvenOverlapConfirmsTwoHolders(t *testing.T) {
	const m = time.Minute
	for _, c := range []struct {
		name         string
		confidence   trace.Confidence
		overlap, age time.Duration
		status       inspect.StatusName
		findings     int
	}{
		{"proven", trace.Confirmed, time.Second, m, inspect.StatusTwoHolders, 1},
		{"no second holder", trace.Confirmed, 0, m, inspect.StatusLongHeld, 1},
		{"likely", trace.Likely, time.Second, m, inspect.StatusLongHeld, 1},
		{"long ago", trace.Confirmed, time.Second, 6 * m, inspect.StatusLongHeld, 0},
	} {
		var r Results
		r.Set(Report{Findings: []trace.Finding{{ID: "overrun", Key: "k", Severity: "high", Confidence: c.confidence, Overlap: c.overlap, Last: epoch}}})
		before := inspect.Snapshot{At: epoch.Add(c.age), Locks: []*inspect.Lock{heldLock(tokenB, time.Hour, c.age)}}
		if l := r.AddTo(before).Locks[0]; l.Status() != (inspect.Status{Name: c.status}) || len(l.Findings) != c.findings || before.Locks[0].Findings != nil {
			t.Errorf("%s: %v, %+v", c.name, l.Status(), l.Findings)
		}
	}
}

func TestAnAttemptWithoutAnOutcomeIsNoWaiter(t *testing.T) {
	once := []trace.Waiter{{Addr: "10.0.0.1:1", Confidence: trace.Likely, Count: 1, Attempts: 1}}
	blocked := []trace.Waiter{{Addr: "10.0.0.1:1", Confidence: trace.Confirmed, Count: 1, Attempts: 1}}
	for name, c := range map[string]struct {
		replayed trace.Lock
		next     *sample
		waiters  int
	}{
		"the reading is not replayed yet":  {trace.Lock{Waiters: once}, new(sample), 0},
		"another token is stored":          {trace.Lock{Waiters: once, Held: true}, new(sample), 1},
		"an attempt has failed":            {trace.Lock{Waiters: once, FailedAttempts: 1}, new(sample), 1},
		"the client blocks":                {trace.Lock{Waiters: blocked}, new(sample), 1},
		"the reading has not decided that": {trace.Lock{Waiters: once}, nil, 1},
	} {
		f := followed{server: &server{next: c.next}, replayed: c.replayed}
		f.publish(heldLock("a", time.Minute, 0), epoch)
		if len(f.last.Waiters) != c.waiters {
			t.Errorf("%s: waiters %+v, want %d", name, f.last.Waiters, c.waiters)
		}
	}
}

func TestTracedWaitersMakeAStuckLockBlocking(t *testing.T) {
	const waiter = "100 2 SET k $B NX EX 10; 200 2 SET k $B NX EX 10"
	for _, c := range []struct {
		name, rows      string
		stuck, blocking bool
	}{
		{"a stuck lock with a waiter", waiter, true, true},
		{"a young lock with a waiter", waiter, false, false},
		{"a stuck lock that no client wants", "0 9 PING", true, false},
	} {
		l := play(t, newReplay(), 1, c.rows, tokenA, 0)
		l.Key, l.State, l.At = "k", heldLock(tokenA, 0, time.Second), epoch.Add(time.Second)
		if !c.stuck {
			l.State.Flags = nil
		}
		found := new(Session).Conclude(Report{Locks: []Lock{l}}).Findings
		if blocking := len(found) == 1 && found[0].ID == string(inspect.StatusBlocking); blocking != c.blocking {
			t.Errorf("%s: %+v", c.name, found)
		}
	}
}

func TestAHolderStaysNamedWhenItsLockIsTracedOnAnotherNode(t *testing.T) {
	const token, addr = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", "10.0.0.7:4000"
	var results Results
	holderAfter := func(server, stored string, holders ...Holder) string {
		now := time.Now()
		state := &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, State: inspect.Held, Owners: []inspect.Owner{{Token: stored, Holds: true}}}
		results.Set(Report{At: now, Locks: []Lock{{Key: "lock:a", State: state, At: now, Holders: holders, server: server, unique: len(holders) > 0}}})
		c, _ := results.AddTo(inspect.Snapshot{At: now, Locks: []*inspect.Lock{state}}).Locks[0].TracedHolder(stored)
		return c.Addr
	}
	confirmed := Holder{Client: Client{Addr: addr}, Certainty: Certain, Evidence: Acquired, At: time.Now(), TokenHash: trace.TokenHash(token)}
	got := []string{
		holderAfter("n1", token, confirmed), holderAfter("n3", token), holderAfter("n3", token), holderAfter("n3", "another"),
		holderAfter("n3", token, confirmed), holderAfter("n3", token), // the replay has withdrawn it
	}
	if want := []string{addr, addr, addr, "", addr, ""}; !slices.Equal(got, want) {
		t.Errorf("holders %q, want %q", got, want)
	}
}

func TestATracedRenewalIsAddedOnlyToItsOwnHold(t *testing.T) {
	const renewal = "0 1 EVALSHA s 1 k $A 30000; 0 lua get k; 0 lua pexpire k 30000; 5 9 PING"
	for _, c := range []struct {
		rows, polled string
		renewals     int
	}{
		{renewal, tokenA, 1},
		{renewal, tokenB, 0},
		{"0 1 SET k $A NX PX 300000;" + renewal, tokenA, 0},
		{"0 1 SET k $A NX PX 30000", tokenA, 0},
	} {
		l := play(t, newReplay(), 1, c.rows, tokenA, 30000)
		l.Key = "k"
		l.State = heldLock(tokenA, 30*time.Second, time.Second)
		l.At = epoch.Add(time.Second)
		var r Results
		r.Set(Report{Locks: []Lock{l}})
		polled := heldLock(c.polled, 30*time.Second, time.Second)
		got := r.AddTo(inspect.Snapshot{At: l.At, Locks: []*inspect.Lock{polled}}).Locks[0].Renewals
		if got != c.renewals {
			t.Errorf("%+v: %d renewals", c, got)
		}
	}
}

func TestTheWaitersOfAConvoyAreCountedBetweenTwoHolds(t *testing.T) {
	const rows = "0 3 SET k $C NX EX 10; 5 3 DEL k; 10 1 SET k $A NX PX 9990; 100 2 SET k $B NX EX 10; 200 2 SET k $B NX EX 10"
	traced := play(t, newReplay(), 1, rows, tokenA, 10000)
	traced.Key = "k"
	traced.State = heldLock(tokenA, 10*time.Second, time.Second)
	traced.At = epoch.Add(time.Second)

	free := &inspect.Lock{ID: inspect.ID{Key: "k"}, State: inspect.Expired}
	next := heldLock(tokenC, 12*time.Second, 2*time.Second)
	next.Flags = nil
	for _, l := range []*inspect.Lock{free, next} {
		for _, isConvoy := range []bool{false, true} {
			if isConvoy {
				l.Findings = []inspect.Finding{{ID: string(inspect.StatusConvoy), Severity: inspect.Medium}}
			}
			var r Results
			r.Set(Report{Locks: []Lock{traced}})
			got := r.AddTo(inspect.Snapshot{At: epoch.Add(2 * time.Second), Locks: []*inspect.Lock{l}}).Locks[0]
			if got.WaitersAreTraced() != isConvoy || got.Status() != l.Status() {
				t.Errorf("%v, convoy %t: %s with %q, counted %t", l.State, isConvoy, got.Status(), traceSummary(got), got.WaitersAreTraced())
			}
		}
	}
}
