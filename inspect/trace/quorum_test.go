package trace

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestAGrantWithoutAQuorumIsAFailedAttempt(t *testing.T) {
	const (
		// The traced node refuses $B just before the release reaches it, and the other nodes grant it.
		race    = "0 9 DEL k; 10 1 SET k $A NX EX 10; 1500 2 SET k $B NX EX 10; 1510 1 EVALSHA r 1 k $A | get k | del k;"
		cleanup = " 3 SET k $C NX EX 10;# 3 EVALSHA r 1 k $C | get k | del k;"
	)
	retries := func(times ...string) (rows string) {
		for _, ms := range times {
			rows += ms + "0" + strings.Replace(cleanup, "#", ms+"2", 1)
		}
		return rows
	}
	for _, c := range []struct {
		name, rows   string
		redlock      bool
		acquisitions int
		want         string
	}{
		{"Redlock", race + retries("180", "187", "194"), true, 1, "3 waits×1 confirmed"},
		{"one node", race + retries("180", "187", "194"), false, 4, ""},
		{"long after the last refusal", race + retries("900", "907"), true, 3, ""},
		{"holds that are always short",
			"0 9 DEL k; 10 1 SET k $A NX EX 10; 11 2 SET k $B NX EX 10; 13 1 EVALSHA r 1 k $A | get k | del k;" + retries("40", "47"),
			true, 3, ""},
	} {
		r := New(Config{Redlock: c.redlock})
		if _, err := r.ReadCapture(strings.NewReader(capture(c.rows))); err != nil {
			t.Fatal(err)
		}
		l := r.Locks()[0]
		if l.Acquisitions != c.acquisitions || len(r.History(0, "lock:k")) != c.acquisitions || clients(r) != c.want || found(r) != "" {
			t.Errorf("%s: %d acquisitions, clients %q, findings %q", c.name, l.Acquisitions, clients(r), found(r))
		}
	}
}

func TestAttemptsDuringAnOutageAreNeitherHoldsNorALongWait(t *testing.T) {
	const usualHold = "10 1 SET k $A NX EX 10; 1510 1 EVALSHA r 1 k $A | get k | del k;"
	for earlier, acquisitions := range map[string]int{usualHold: 1, "": 0} {
		rows := ""
		for ms := 2000; ms < 20_000; ms += 250 {
			rows += fmt.Sprintf("%d 3 SET k $C NX EX 10; %d 3 EVALSHA r 1 k $C | get k | del k;", ms, ms+2)
		}
		r := New(Config{Redlock: true})
		sample(t, r, 2, "0 9 DEL k;"+earlier)
		r.SetQuorumLost(true)
		if _, err := r.ReadCapture(strings.NewReader(capture(rows))); err != nil {
			t.Fatal(err)
		}
		l := r.Locks()[0]
		if l.Acquisitions != acquisitions || len(r.History(0, "lock:k")) != acquisitions || clients(r) != "3 waits×1 confirmed" {
			t.Fatalf("%d acquisitions, want %d; clients %q", l.Acquisitions, acquisitions, clients(r))
		}
		if waited := l.Waiters[0].Last.Sub(l.Waiters[0].First); waited > time.Second {
			t.Errorf("the wait includes %v of the outage", waited)
		}
	}
}

// redlockReplay is the replay of continuous samples of one node, on which k is free after the first.
func redlockReplay(t *testing.T, first string) *Replay {
	t.Helper()
	r := New(Config{Redlock: true})
	r.SetHeldElsewhere(0, nil)
	sample(t, r, 1, "0 9 DEL k;"+first)
	r.SetHeldElsewhere(0, nil)
	r.Continued = true
	return r
}

// grantsIn has four acquisitions of client 3 in the nth second, each released after some milliseconds.
func grantsIn(n, lasts int, acquire string) (rows string) {
	for ms := 1000*n - 990; ms < 1000*n-100; ms += 240 {
		rows += fmt.Sprintf("%d 3 %s; %d 3 EVALSHA r 1 k $C | get k | del k;", ms, acquire, ms+lasts)
	}
	return rows
}

const plainAttempt, scriptedAttempt = "SET k $C NX EX 10", "EVALSHA a 1 k $C 10000 | exists k | set k $C PX 10000"

func releasedHolds(r *Replay) int64 {
	g := r.Holds(0).Group("lock:k")
	if g == nil {
		return 0
	}
	return g.Released
}

func TestNoAttemptIsLearnedBesideAHolderOnOtherNodes(t *testing.T) {
	for _, acquire := range []string{plainAttempt, scriptedAttempt} {
		for _, lasts := range []int{2, 200} { // a client may wait for a slow node before it cleans up
			r := redlockReplay(t, "")
			for n := 2; n <= 5; n++ {
				sample(t, r, n, grantsIn(n, lasts, acquire)+fmt.Sprintf("%d 1 EVALSHA e 1 k $A 10000 | get k;", 1000*n-5))
				r.SetHeldElsewhere(0, map[string]Elsewhere{"lock:k": {tokenA, n > 2}})
				if releasedHolds(r) != 0 {
					t.Fatalf("%s for %d ms: holds were recorded in sample %d", acquire, lasts, n)
				}
			}
			l := r.Locks()[0]
			if clients(r) != "1 renewed confirmed, 3 waits×1 confirmed" || found(r) != "" || !l.Held || l.Acquisitions != 0 || l.FailedAttempts != 16 {
				t.Errorf("%s for %d ms: clients %q, findings %q, %+v", acquire, lasts, clients(r), found(r), l)
			}
			r.SetHeldElsewhere(0, nil)
			history := r.Holds(0).History("lock:k")
			if len(history) != 1 || history[0].Ending != Unknown {
				t.Errorf("%s for %d ms: only polling can tell the end of %+v", acquire, lasts, history)
			}
		}
	}
}

func TestShortHoldsAreRecordedOnceAReadAllowsIt(t *testing.T) {
	for lost, want := range map[bool]int64{false: 8, true: 0} {
		r := redlockReplay(t, "")
		sample(t, r, 2, grantsIn(2, 2, plainAttempt))
		r.SetHeldElsewhere(0, map[string]Elsewhere{"lock:k": {Token: tokenC}}) // read during a release
		sample(t, r, 3, grantsIn(3, 2, plainAttempt))
		r.SetQuorumLost(lost)
		r.SetHeldElsewhere(0, nil)
		if releasedHolds(r) != want || int64(r.Locks()[0].Acquisitions) != want {
			t.Errorf("quorum lost %v: %d holds, %+v", lost, releasedHolds(r), r.Locks())
		}
	}
}

func TestAHoldThatOnlyTheTracedNodeHasLostIsNoOverrun(t *testing.T) {
	r := redlockReplay(t, "10 1 SET k $A NX PX 2000; 900 1 EVALSHA e 1 k $A 2000 | get k | pexpire k 2000;")
	r.Continued = false
	r.SetHeldElsewhere(0, map[string]Elsewhere{"lock:k": {tokenA, true}})
	sample(t, r, 9, grantsIn(9, 2, plainAttempt)+"8900 1 EVALSHA e 1 k $A 2000 | get k;")
	if clients(r) != "1 renewed confirmed, 3 waits×1 confirmed" || found(r) != "" || len(r.Holds(0).History("lock:k")) != 1 {
		t.Errorf("clients %q, findings %q, %+v", clients(r), found(r), r.Holds(0).History("lock:k"))
	}
}

func TestSlowAttemptsDuringAnOutageKeepTheirWaiter(t *testing.T) {
	for _, acquire := range []string{plainAttempt, scriptedAttempt} {
		r := redlockReplay(t, "")
		r.SetQuorumLost(true)
		sample(t, r, 2, grantsIn(2, 200, acquire)+"1950 3 "+acquire, read(1960, tokenC, 11950))
		if clients(r) != "3 waits×1 confirmed" || len(r.History(0, "lock:k")) != 0 {
			t.Errorf("%s: clients %q, %+v", acquire, clients(r), r.History(0, "lock:k"))
		}
	}
}

func TestAHolderDoesNotWaitWithTheTokenThatItGaveUp(t *testing.T) {
	const rows = "0 9 DEL k; 10 " + holdsA + "100 2 SET k $C NX EX 10; 200 2 SET k $C NX EX 10; 250 " + releasesA + "300 " + holdsB
	for then, want := range map[string]string{
		"":                        "2 acquired confirmed",
		"310 2 SET k $C NX EX 10": "2 acquired confirmed, 2 waits×1 confirmed", // another task on its connection
	} {
		got := clients(replayed(t, rows+then))
		if got != want {
			t.Errorf("then %q: %q, want %q", then, got, want)
		}
	}
}

func TestALongAttemptIsAHoldOnlyIfItGetsAQuorum(t *testing.T) {
	for stillBelow, want := range map[string]int64{"lock:k": 0, "lock:other": 1} {
		r := redlockReplay(t, "10 1 SET k $A NX EX 10")
		r.SetBelowQuorum(0, map[string]string{"lock:k": tokenA})
		sample(t, r, 2, "1500 9 PING")
		r.SetBelowQuorum(0, map[string]string{stillBelow: tokenA})
		sample(t, r, 3, "2100 "+releasesA)
		r.SetHeldElsewhere(0, nil)
		if releasedHolds(r) != want || int64(len(r.Holds(0).History("lock:k"))) != want {
			t.Errorf("%d holds, want %d", releasedHolds(r), want)
		}
	}
}

func TestOneNodeWithoutTheTokenShowsNoBugOfARedlock(t *testing.T) {
	for _, rows := range []string{"500 " + failsA, "10 1 SET k $A NX EX 10; 500 " + failsA} {
		single := New(Config{})
		sample(t, single, 1, "0 9 DEL k;"+rows, read(900, "", 0))
		got := found(redlockReplay(t, rows))
		if got != "" || found(single) == "" {
			t.Errorf("%s: %q, and on a single server %q", rows, got, found(single))
		}
	}
}

func TestAnAttemptThatIsLeftToExpireIsNoHold(t *testing.T) {
	r := redlockReplay(t, "10 "+holdsA)
	r.SetBelowQuorum(0, map[string]string{"lock:k": tokenA})
	sample(t, r, 2, "1500 9 PING")
	if len(r.Holds(0).History("lock:k")) != 0 {
		t.Errorf("%+v", r.Holds(0).History("lock:k"))
	}
}

func TestAHandoverInAQueueWithoutAQuorumIsNoHold(t *testing.T) {
	const rows = "1010 1 EVALSHA a 1 k $A 10000 | exists k | set k $A PX 10000; 1015 2 EVALSHA a 1 k $B 10000 | exists k;" +
		"1020 1 EVALSHA r 1 k $A | get k | del k | set k $B PX 10000; 1030 2 EVALSHA r 1 k $B | get k | del k;"
	for name, c := range map[string]struct {
		lostBefore, lostAfter bool
		holds                 int
	}{"outage": {true, true, 0}, "outage found by the next read": {false, true, 0}, "quorum": {false, false, 2}} {
		r := redlockReplay(t, "")
		r.SetQuorumLost(c.lostBefore)
		sample(t, r, 2, rows)
		r.SetQuorumLost(c.lostAfter)
		r.SetHeldElsewhere(0, nil)
		if releasedHolds(r) != int64(c.holds) || r.Locks()[0].Acquisitions != c.holds {
			t.Errorf("%s: %d holds, %+v", name, releasedHolds(r), r.Locks())
		}
	}
}

func TestAForeignReleaseOfAHoldOnOtherNodes(t *testing.T) {
	held := map[string]Elsewhere{"lock:k": {tokenA, true}}
	for name, c := range map[string]struct {
		rows  string
		after map[string]Elsewhere
		want  string
	}{
		"on all nodes":            {"1500 3 DEL k", nil, "foreign-release likely"},
		"on the traced node only": {"1500 3 DEL k", held, ""},
		"by the holder":           {"1500 1 DEL k", nil, ""},
		"cleanup of an attempt":   {"1490 3 " + plainAttempt + "; 1500 3 DEL k", nil, ""},
	} {
		r := redlockReplay(t, "10 2 SET k $B NX EX 10; 20 1 SET k $A NX EX 10; 30 2 EVALSHA r 1 k $B | get k | del k;")
		r.SetHeldElsewhere(0, held)
		sample(t, r, 2, c.rows)
		r.SetHeldElsewhere(0, c.after)
		r.SetHeldElsewhere(0, nil)
		sample(t, r, 3, "2500 "+failsA)
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", name, found(r), c.want)
		}
	}
}

func TestAFailedReleaseIsSuspectedOnceAnotherTokenHasTheQuorum(t *testing.T) {
	for belowQuorum, want := range map[string]string{"lock:k": "", "lock:other": "overrun suspected"} {
		r := redlockReplay(t, "10 2 SET k $B NX EX 10")
		r.SetBelowQuorum(0, map[string]string{belowQuorum: tokenB})
		sample(t, r, 2, "1500 "+failsA, read(1100, tokenB, 10010))
		if found(r) != want {
			t.Errorf("%q, want %q", found(r), want)
		}
	}
}

func TestAPoolOfConnectionsIsOneWaiterDuringAnOutage(t *testing.T) {
	for cleansUp, want := range map[string]int{"3:2": 1, "3": 2} {
		r := redlockReplay(t, "")
		r.SetQuorumLost(true)
		sample(t, r, 2, "1100 3 SET k $A NX EX 10; 1110 "+cleansUp+" EVALSHA r 1 k $A | get k | del k; 1300 3:2 SET k $B NX EX 10")
		waiters := r.Locks()[0].Waiters
		if len(waiters) != want || waiters[0].Count != 1 {
			t.Errorf("cleanup by %s: %+v", cleansUp, waiters)
		}
	}
}

func TestTheCleanupOfAFailedAttemptShowsALock(t *testing.T) {
	const attempt = "1 SET order:7 $B NX PX 600000"
	for _, c := range []struct {
		name, then    string
		redlock, want bool
	}{
		{"a compare-and-delete", "1 EVAL call('del') 1 order:7 $B | get order:7", true, true},
		{"the same on one node", "1 EVAL call('del') 1 order:7 $B | get order:7", false, true},
		{"DELIFEQ", "1 DELIFEQ order:7 $B", true, true},
		{"a script whose text is unknown", "1 EVALSHA r 1 order:7 $B | get order:7", true, true},
		{"that script on one node", "1 EVALSHA r 1 order:7 $B | get order:7", false, false},
		{"a script that only reads", "1 EVAL call('get') 1 order:7 $B | get order:7", true, false},
		{"another token", "1 EVAL call('del') 1 order:7 $C | get order:7", true, false},
		{"SET NX alone", "1 PING", true, false},
	} {
		r := New(Config{Redlock: c.redlock})
		sample(t, r, 1, every(200, 100, 900, attempt, c.then))
		r.Observe([]Reading{{Key: "order:7", From: at(1000), To: at(1000), TTL: time.Minute, Tokens: []string{tokenA}}})
		sample(t, r, 2, every(200, 1100, 1900, attempt, c.then))
		locks := r.Locks()
		if len(locks) != 1 || locks[0].ChecksToken != c.want {
			t.Errorf("%s: %+v", c.name, locks)
		}
	}
}
