package trace

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// checkInvariants checks those that the comment of [hold] states.
func checkInvariants(t *testing.T, r *Replay) {
	t.Helper()
	for _, l := range r.table.locks {
		for _, h := range slices.Concat(l.holds, l.history) {
			followed := slices.Contains(l.allHolds(), h)
			if h.stored() != (h.ended == 0) || h.stored() && !followed || followed && (h.state == Released || h.state == Unknown) ||
				h.state != Deleted && (h.refused != 0 || h.blamed != 0) || (h.noticed != 0) != (h.state == Lost) {
				t.Fatalf("followed %v: %+v", followed, *h)
			}
		}
	}
}

const (
	holdsA, holdsB = "1 SET k $A NX PX 1000;", "2 SET k $B NX PX 1000;"
	releasesA      = "1 EVAL call('del') 1 k $A | get k | del k;"
	releasesB      = "2 EVAL call('del') 1 k $B | get k | del k;"
	failsA         = "1 EVAL call('del') 1 k $A | get k;"
)

func TestOutcomes(t *testing.T) {
	const free = "0 9 DEL k;"
	turns := func(from, to int) string { return every(400, from, to, "1 SET k 1 NX PX 1000", "1 DEL k") }
	for _, c := range []struct{ name, rows, want string }{
		{"an expiry and a second holder", free + "200 " + holdsA + "1300 " + holdsB + "1400 " + releasesB, "overrun suspected"},
		{"and the first reads the key", free + "200 " + holdsA + "1300 " + holdsB + "1400 1 GET k; 1500 " + releasesB, "overrun likely"},
		{"and another client reads it", free + "200 " + holdsA + "1300 " + holdsB + "1400 3 GET k; 1500 " + releasesB, "overrun suspected"},
		{"an expiry without a second holder", free + "100 " + holdsB + "110 " + releasesB + "200 " + holdsA, ""},
		{"tokens that are never released", free + every(1100, 200, 9000, "1 SET k a1b2c3d4-# NX PX 1000"), ""},
		{"another key of the group is released", "0 9 DEL lock:a:1; 200 1 SET lock:a:1 $A NX PX 1000; 1300 2 SET lock:a:1 $B NX PX 90000;" +
			"1400 3 SET lock:a:2 $C NX PX 1000; 1500 3 DEL lock:a:2", "overrun suspected"},
		{"a key of another group is released", "0 9 DEL lock:a:1; 200 1 SET lock:a:1 $A NX PX 1000; 1300 2 SET lock:a:1 $B NX PX 90000;" +
			"1400 3 SET lock:b:2 $C NX PX 1000; 1500 3 DEL lock:b:2", ""},
		{"a minimum hold time", free + "100 " + holdsB + "110 " + releasesB + "200 " +
			holdsA + "400 1 SET k $A XX PX 300; 900 " + holdsB + "950 " + releasesB, ""},
		{"a constant with a long record", turns(0, 4400) + "5000 1 SET k 1 NX PX 1000; 6100 2 SET k 1 NX PX 1000; 6200 2 DEL k",
			"overrun suspected, constant-value confirmed"},
		{"a constant with a short record", turns(0, 400) + "5000 1 SET k 1 NX PX 1000; 6100 2 SET k 1 NX PX 1000; 6200 2 DEL k", ""},
		{"a packed token", "0 1 EVALSHA n 0 x$Ax | SET k $A PX 1000; 1100 2 EVALSHA n 0 x$Bx | SET k $B PX 1000;" +
			"1200 2 EVALSHA f 0 x$Bx | GET k | DEL k; 1300 1 EVALSHA f 0 x$Ax | GET k", "overrun likely"},

		{"the first hold, with DEL", "0 " + holdsA + "1500 " + holdsB + "1700 1 DEL k; 1800 2 DEL k", "overrun likely, foreign-release likely"},
		{"the first hold crashes", "0 " + holdsA + every(300, 200, 1100, holdsB) + "1200 " + releasesB, "overrun suspected"},
		{"a hold that ended before", "0 9 PING; 300 " + failsA, "overrun suspected"},
		{"clients that release twice", "0 9 PING; 300 " + failsA + "400 " + holdsA + "500 " + releasesA + "700 " + failsA, ""},
		{"a late script meets the same constant", free + "200 1 SET k 1 NX PX 1000; 1400 2 SET k 1 NX PX 1000; 1700 1 EVAL call('del') 1 k 1 | get k | del k",
			"overrun confirmed, foreign-release confirmed, constant-value confirmed"},

		{"a flush and a second holder", free + "100 " + holdsB + "110 " + releasesB + "200 " + holdsA + "300 9 FLUSHDB; 400 " + holdsB + "500 " + releasesB,
			"lost suspected"},
		{"a flush of a leftover", free + "200 " + holdsA + "300 9 FLUSHDB", ""},
		{"a second holder within the TTL", free + "200 " + holdsA + "400 " + holdsB + "500 " + releasesB, "lost likely"},
		{"and the first one's release fails", free + "200 " + holdsA + "400 " + holdsB + "500 " + releasesB + "600 " + failsA, "lost confirmed"},
		{"a renewal that is not due", free + "200 " + holdsA + "300 1 EVAL call('pexpire') 1 k $A 1000 | get k | pttl k; 400 " + releasesA, ""},

		{"two hosts renew", free + "200 " + holdsA + every(300, 300, 900, "1 PEXPIRE k 1000", "2 PEXPIRE k 1000"), "foreign-renewal likely"},
		{"they renew an earlier hold", every(300, 300, 1200, "1 PEXPIRE k 1000", "2 PEXPIRE k 1000"), "foreign-renewal suspected"},
		{"a hold is passed on", free + "200 " + holdsA + "300 1 PEXPIRE k 1000;" + every(300, 600, 1500, "2 PEXPIRE k 1000"), ""},
		{"any host extends a flag", free + "200 1 SET k 1 NX PX 1000;" + every(300, 300, 1500, "1 PEXPIRE k 1000", "2 PEXPIRE k 1000"), ""},

		{"a loser deletes on one host", free + every(100, 100, 300, holdsA, "1 DEL k") + "500 " + holdsA + "600 1:2 SET k $B NX PX 1000; 601 1:2 DEL k",
			"foreign-release likely"},
		{"or the holder, on a pool", free + every(100, 100, 400, holdsA, "1 DEL k") + "450 " + holdsA +
			"460 1:3 DEL k; 500 " + holdsA + "600 1:2 SET k $B NX PX 1000; 601 1:2 DEL k", ""},

		{"MSETNX", free + "200 1 MSETNX k $A; 201 1 EXPIRE k 1; 1300 " + holdsB + "1500 " + failsA, "overrun confirmed, non-atomic-acquire confirmed"},
		{"EVAL_RO", free + "200 " + holdsA + "300 3 EVAL_RO x 1 k | get k; 1500 " + failsA, "overrun confirmed"},
	} {
		r := replayed(t, c.rows+"; 20000 9 PING")
		checkInvariants(t, r)
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", c.name, found(r), c.want)
		}
	}
}

func TestAFlagThatAnyHostClearsIsNoBug(t *testing.T) {
	for seed := range uint64(20) {
		random, rows := rand.New(rand.NewPCG(seed, 2)), ""
		for ms := 0; ms < 60_000; ms += 100 {
			client, key := fmt.Sprintf("%d:%d", 1+random.IntN(1+2*int(seed%2)), random.IntN(3)), fmt.Sprint("lock:login:", random.IntN(4))
			if random.IntN(4) == 0 {
				rows += fmt.Sprintf("%d %s DEL %s;", ms, client, key)
			} else {
				rows += fmt.Sprintf("%d %s SET %s 1 NX PX 2000;", ms, client, key)
			}
		}
		if got := found(replayed(t, rows)); got != "" {
			t.Errorf("seed %d: %s", seed, got)
		}
	}
}

func TestFrequentOverrunsMakeNoFlagOfALockThatClientsRetryFor(t *testing.T) {
	for _, retries := range []bool{false, true} {
		rows, ms := "0 9 DEL k;", 100
		for n := range 13 {
			holder, next, lasts := 1+n%2, 2-n%2, 400
			rows += fmt.Sprintf("%d %d SET k 1 NX PX 1000;", ms, holder)
			if retries {
				rows += every(100, ms+100, ms+300, fmt.Sprintf("%d SET k 1 NX PX 1000", next))
			}
			if n%3 == 2 {
				lasts = 1100
			} else {
				rows += fmt.Sprintf("%d %d DEL k;", ms+lasts, holder)
			}
			ms += lasts + 50
		}
		got := found(replayed(t, rows))
		if strings.Contains(got, "overrun suspected") != retries {
			t.Errorf("with retries %v: %q", retries, got)
		}
	}
}

func TestHoldsFromBeforeTheFirstSample(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "300 "+holdsB+"301 2 DEL k", read(5, "", 600_000))
	if found(r) != "foreign-release likely" {
		t.Errorf("a DEL after a refused attempt: %q", found(r))
	}
	for shared, want := range map[string]string{"": "foreign-release likely", "700 " + holdsA + "710 1 SET k $C NX PX 1000; 720 1 DEL k": ""} {
		r = New(Config{})
		sample(t, r, 1, "0 9 DEL k;"+every(100, 100, 400, holdsA, "1 DEL k")+shared)
		sample(t, r, 9, "8300 "+holdsB+"8301 2 DEL k", read(8005, "", 8900))
		if found(r) != want {
			t.Errorf("the same on a hold that began in a gap, after %q: %q", shared, found(r))
		}
	}
	// Each sample has one second in three.
	r = New(Config{})
	for second := 1; second < 20; second += 3 {
		from := 1000*second - 1000
		readings := func(ms int, a, b string) []Reading {
			other := read(ms, b, 600_000)
			other.Key = "lock:y"
			return []Reading{read(ms, a, 600_000), other}
		}
		sample(t, r, second, every(300, from+50, from+950, "1 SET lock:y $A NX EX 600", "2 SET k $B NX EX 600"), readings(from+5, "", "")...)
		r.Observe(readings(from+1005, tokenA, tokenB))
	}
	if !strings.HasPrefix(found(r), "deadlock suspected") {
		t.Errorf("a deadlock in progress: %q", found(r))
	}
}

func TestAPolledExpiryBridgesAGap(t *testing.T) {
	for want, polled := range map[string]bool{"": false, "overrun likely": true} {
		r := New(Config{})
		sample(t, r, 1, "200 "+holdsA)
		r.Observe([]Reading{read(1001, tokenA, 1200)})
		r.Observe([]Reading{read(1500, "", 0)})
		if polled {
			r.ConfirmExpiry(0, "lock:k", TokenHash(tokenA), at(1210))
		}
		sample(t, r, 3, "2500 1 DEL k", read(2005, "", 0))
		if found(r) != want {
			t.Errorf("%q, want %q", found(r), want)
		}
	}
}

func TestAStaleTokenIsNoLoss(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "900 2 SET k $B NX PX 9000")
	r.Observe([]Reading{read(1001, tokenA, 9950)}) // the expiry is already that of the next holder
	sample(t, r, 2, "1100 "+releasesB, read(1005, "", 9950))
	if found(r) != "" {
		t.Error(found(r))
	}
}

func TestWhatDamageACaptureHas(t *testing.T) {
	plain := "OK\n" + capture(lateRelease+"1600 9 PING")
	splitUp := capture("0 9 DEL k; 200 1 SETNX k $A; 201 1 EXPIRE k 1")
	unix := strings.NewReplacer("10.0.0.1:5000", "unix:/run/redis.sock", "10.0.0.2:5000", "unix:/run/redis.sock")
	for _, c := range []struct {
		name, text, want      string
		unreadable, backwards bool
	}{
		{"IPv6 without brackets", strings.ReplaceAll(plain, "10.0.0.", "fd00:1:2:3:4:5:a00:"), "overrun confirmed", false, false},
		{"redacted addresses", strings.ReplaceAll(plain, "10.0.0.", "x.x.x."), "overrun confirmed", true, false},
		{"a line wrapped in an argument", strings.Replace(plain, tokenA, tokenA[:9]+"\n"+tokenA[9:], 1), "", true, false},
		{"a line wrapped after one", strings.Replace(plain, ` "PX"`, "\n"+` "PX"`, 1), "", true, false},
		{"joined captures", plain + plain, "overrun confirmed", false, true},
		{"a filtered capture", splitUp, "non-atomic-acquire suspected", false, false},
		{"a whole one", "OK\n" + splitUp, "non-atomic-acquire confirmed", false, false},
		{"two clients of a unix socket", unix.Replace("OK\n" + capture("0 9 DEL k; 200 "+holdsA+"300 2 GET k; 301 "+holdsB+"302 2 GET k; 303 1 DEL k")),
			"", false, false},
	} {
		r := New(Config{})
		s, err := r.ReadCapture(strings.NewReader(c.text))
		if got := found(r); err != nil || (s.Unreadable > 0) != c.unreadable || (s.Backwards > 0) != c.backwards || got != c.want && !c.unreadable {
			t.Errorf("%s: %q, %+v, %v", c.name, got, s, err)
		}
	}
}

func TestHistory(t *testing.T) {
	r := replayed(t, "0 9 DEL k; 100 "+holdsA+"200 "+releasesA+"240 "+holdsB+"300 3 DEL k; 400 "+
		holdsA+"1500 "+holdsB+"1600 "+failsA+"1700 9 FLUSHDB; 1800 3 SET k $C NX")
	var got []string
	for _, h := range r.History(0, "lock:k") {
		got = append(got, fmt.Sprint(h.Start.Sub(epoch), " ", h.Addr[7:8], " ", h.Ending, " ", h.DeletedBy, " ", h.LateRelease.Equal(at(1600))))
	}
	want := []string{"100ms 1 released  false", "240ms 2 deleted 10.0.0.3:5000 false", "400ms 1 expired  true", "1.5s 2 lost  false", "1.8s 3   false"}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if n := len(replayed(t, every(10, 0, 900, holdsA, releasesA)).History(0, "lock:k")); n != MaxHistory {
		t.Errorf("%d holds are kept", n)
	}
}

func TestALossShowsWhenTheNextHolderAcquired(t *testing.T) {
	r := replayed(t, "0 9 DEL k; 200 "+holdsA+"300 9 FLUSHDB; 400 "+holdsB+"500 "+failsA+
		"900 2 EVAL call('pexpire') 1 k $B 1000 | get k | pexpire k 1000; 1000 "+releasesB+"20000 9 PING")
	acquisition := func(s Step) bool { return s.At.Equal(at(400)) && strings.HasPrefix(s.Text, "acquired") }
	if all, _ := r.Findings(); len(all) != 1 || !slices.ContainsFunc(all[0].Evidence, acquisition) {
		t.Errorf("%+v", all)
	}
}

func TestAKeyWithoutATTLHasNoOverrun(t *testing.T) {
	for name, rows := range map[string]string{
		"HDEL of a field that is data": "300 1 HDEL k r:8743c9c0-0795-4907-87fd-6c719a6b4586",
		"a release that fails":         "100 2 SETNX k $B; 200 2 DEL k; 300 " + failsA,
		"and the key is read later":    "300 " + failsA,
	} {
		r := New(Config{})
		sample(t, r, 1, rows)
		r.Observe([]Reading{read(1001, tokenB, 0)})
		if found(r) != "" {
			t.Errorf("%s: %q", name, found(r))
		}
	}
}

func TestAReleaseWithAnUnknownResultIsNoOverrun(t *testing.T) {
	for name, rows := range map[string]string{
		"a semaphore's earlier holder": "100 2 EVALSHA a 1 k $B 9000 | zcard k | zadd k 1 $B | pexpire k 9000; 200 2 ZREM k $B; 300 1 ZREM k $A",
		"DELEX of an earlier hold":     "300 1 DELEX k IFEQ $A",
	} {
		if got := found(replayed(t, "0 9 PING;"+rows+"; 900 9 PING")); got != "" {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestAHoldWithoutATTLIsListedOnce(t *testing.T) {
	exists := Reading{Key: "lock:k", From: at(5), To: at(5), TTL: -1}
	for gap, start := range map[bool]int{false: 5, true: 1005} {
		r := New(Config{})
		sample(t, r, 1, "100 "+holdsB+"300 "+holdsB, exists)
		r.Continued = !gap
		sample(t, r, 2, "1100 "+holdsB, read(1005, tokenA, 0))
		all := r.Holds(0).History("lock:k")
		if len(all) != 1 || all[0].TokenHash != TokenHash(tokenA) || all[0].Ending != StillHeld || !all[0].Start.Equal(at(start)) {
			t.Errorf("gap %v: %+v", gap, all)
		}
	}
}

func TestADeleteForALaterHoldIsNoLateRelease(t *testing.T) {
	const (
		start   = "0 9 DEL k; 200 " + holdsA
		swapped = start + "400 2 DEL k; 600 " + holdsB
		pooled  = start + "300 1:2 SET k $B NX PX 1000; 340 1:2 DEL k; 600 1:3 SET k $C NX PX 1000;"
	)
	for _, c := range []struct {
		name, rows string
		late       bool
	}{
		{"hosts run each other's jobs", swapped + "800 1 DEL k", false},
		{"a host runs a second job", swapped + "800 1 DEL k; 1100 2 SET k $C NX PX 1000; 1400 1 DEL k", false},
		{"threads share a pool", pooled + "800 1 DEL k", false},
		{"a job outlasts its TTL", swapped + "1400 1 DEL k", true},
		{"the release has the hold's token", swapped + "800 1 EVAL call('get'),call('del') 1 k $A | get k", true},
	} {
		first := replayed(t, c.rows+"; 1500 9 PING").History(0, "lock:k")[0]
		if first.Ending != Deleted || first.LateRelease.IsZero() == c.late {
			t.Errorf("%s: %+v", c.name, first)
		}
	}
}

func TestWorkersOnOneHostThatKeepOverrunningMakeNoFlag(t *testing.T) {
	rows := "0 9 DEL k;"
	for run := 100; run < 40_000; run += 6000 {
		for worker := range 3 {
			rows += fmt.Sprintf("%d 1:%d SET k 1 NX PX 800;", run+1000*worker, worker)
		}
		for worker := range 3 {
			rows += fmt.Sprintf("%d 1:%d DEL k;", run+1000*worker+2100, worker)
		}
		got := found(replayed(t, rows))
		if !strings.HasPrefix(got, "overrun") {
			t.Errorf("after the run at %d ms: %q", run, got)
		}
	}
}
