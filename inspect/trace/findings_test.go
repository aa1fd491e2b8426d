package trace

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// The commands of two clients, as rows without their times.
const (
	aHolds, aReleases, aFails = "1 SET k $A NX PX 1000;", "1 EVALSHA r 1 k $A | get k | del k;", "1 EVALSHA r 1 k $A | get k;"
	bHolds, bReleases         = "2 SET k $B NX PX 1000;", "2 EVALSHA r 1 k $B | get k | del k;"
)

// Each case starts with a free lock.
func TestFindings(t *testing.T) {
	const spring = " EVALSHA s 1 k "
	two := func(x, y string) string {
		return "0 9 DEL lock:y; 200 1 SET k $A NX PX 1000; 200 2 SET lock:y $B NX PX 1000;" + every(50, 210, 1160, x, y)
	}
	jobs := func(ms int) string {
		return fmt.Sprintf("%d 2 SET k 1 NX PX 1000; %d 1 DEL k; %d 1 SET k 1 NX PX 1000; %d 2 DEL k;", ms, ms+100, ms+1800, ms+1900)
	}
	cleansUp := func(ms int) string {
		return row(ms, "1", "SET k 1 NX PX 1000") + every(100, ms+100, ms+400, "2 SET k 1 NX PX 1000") + row(ms+401, "2", "DEL k")
	}
	const comparesWithGet = "100 " + bHolds + "110 2 GET k; 111 2 MULTI; 111 2 DEL k; 111 2 EXEC;"
	for _, c := range []struct{ name, rows, want string }{
		{"a late GET, where that begins a release", comparesWithGet + "200 " + aHolds + "1500 1 GET k", "overrun likely"},
		{"another client's GET", comparesWithGet + "200 " + aHolds + "1500 3 GET k", ""},
		{"a late GET, where releases are scripts", "100 " + bHolds + "110 " + bReleases + "200 " + aHolds + "1500 1 GET k", ""},
		{"a late release", "200 " + aHolds + "1300 " + bHolds + "1500 " + aFails, "overrun confirmed"},
		{"a late release, alone", "200 " + aHolds + "1500 " + aFails, "overrun confirmed"},
		{"a late renewal", "200 " + aHolds + "1500 1 EVALSHA e 1 k $A 1000 | get k", "overrun confirmed"},
		{"a late DELEX", "200 " + aHolds + "1500 1 DELEX k IFEQ $A", "overrun confirmed"},
		{"a late SET IFEQ", "200 " + aHolds + "1500 1 SET k $A IFEQ $A PX 1000", "overrun confirmed"},
		{"Redisson unlocks late", "200 1 EVALSHA a 1 k 1000 $1 | exists k | hincrby k $1 1 | pexpire k 1000; 1500 1 EVALSHA u 1 k 0 1000 $1 | hexists k $1",
			"overrun confirmed"},
		{"a crash", "200 " + aHolds + "1300 " + bHolds + "1400 " + bReleases, "overrun suspected"},
		{"a second release", "200 " + aHolds + "300 " + aReleases + "1300 " + bHolds + "1500 " + aFails, ""},
		{"a release long after a failed attempt", "100 2 SET k $B NX PX 9000; 200 " + aHolds + "1500 " + aFails, ""},
		{"a query after the expiry", "200 " + aHolds + "300 1 EVALSHA q 1 k $A | get k; 1500 1 EVALSHA q 1 k $A | get k", ""},
		{"a query by its text", "200 " + aHolds + "1500 1 EVAL call('get') 1 k $A | get k", ""},
		{"Spring tries again after an expiry", "200 1" + spring + "$A 1000 | GET k | SET k $A PX 1000; 1300 2" +
			spring + "$B 1000 | GET k | SET k $B PX 1000; 1400 1" + spring + "$A 1000 | GET k", ""},
		{"an eviction", "200 " + aHolds + "300 " + aReleases + "400 " + aHolds + "500 " + aFails + "1500 " + aFails, "lost confirmed"},
		{"FLUSHALL", "200 " + aHolds + "300 9 FLUSHALL; 1500 " + aFails, "lost confirmed"},

		{"a late DEL", "200 " + aHolds + "1300 " + bHolds + "1500 1 DEL k", "overrun confirmed, foreign-release confirmed"},
		{"a late DEL from a pool", "200 " + aHolds + "1300 " + bHolds + "1500 1:2 DEL k", "overrun confirmed, foreign-release confirmed"},
		{"a late DEL on one host", "200 " + aHolds + "1300 1:2 SET k $B NX PX 1000; 1500 1 DEL k", "overrun likely, foreign-release likely"},
		{"DEL after a refused attempt", "200 " + aHolds + "300 " + bHolds + "301 2 DEL k", "foreign-release likely"},
		{"and the holder's release fails", "200 " + aHolds + "300 " + bHolds + "301 2 DEL k; 400 " + aFails, "foreign-release confirmed"},
		{"and both are on one host", "200 " + aHolds + "300 1:2 SET k $B NX PX 1000; 301 1:2 DEL k; 400 1 DEL k", "foreign-release likely"},
		{"DEL after the last of several attempts", "200 " + aHolds + every(50, 300, 400, "2 SET k $B NX PX 1000") + "401 2 DEL k; 600 1 DEL k",
			"foreign-release likely"},
		{"DEL long after a refused attempt", "200 " + aHolds + "300 " + bHolds + "450 2 DEL k; 600 1 DEL k", "foreign-release likely"},
		{"DEL after a refused attempt, from pools", "200 " + aHolds + "300 " + bHolds + "301 2:2 DEL k; 600 1:2 DEL k", "foreign-release likely"},
		{"and each DEL removes the next lock", "200 " + aHolds + "300 " + bHolds + "450 2 DEL k; 500 " + bHolds + "600 1 DEL k; 700 2 DEL k",
			"foreign-release likely"},
		{"and a third client loses its lock too", "200 " + aHolds + "300 " + bHolds + "450 2 DEL k; 500 3 SET k $C NX PX 1000; 600 " +
			bHolds + "750 2 DEL k; 800 1 DEL k", "foreign-release likely"},
		{"a waiter gives up and deletes", "200 " + aHolds + every(50, 300, 400, "2 SET k $B NX PX 1000") + "450 2:2 DEL k", "foreign-release likely"},
		{"with a constant, each time", cleansUp(1000) + cleansUp(3000) + cleansUp(5000), "foreign-release suspected"},
		{"with a constant, once", cleansUp(1000), ""},
		{"a worker tries to queue the job that it runs",
			"200 " + aHolds + every(50, 300, 400, "2 SET k 8743c9c0a795b907c7fd6c719a6b1# NX PX 1000") + "401 2 DEL k; 500 " + bHolds + "600 1 DEL k", ""},
		{"a worker unlocks twice", "200 " + aHolds + "300 2 DEL k; 400 " + bHolds + "500 1 DEL k; 600 1 DEL k", ""},
		{"a job outlasts its lock", "200 " + aHolds + "300 2 DEL k; 400 " + bHolds + "1600 1 DEL k", ""},
		{"one of many jobs is unlocked twice", every(100, 200, 5000, "1 SET k 1 NX PX 1000", "2 DEL k") + "5100 1 DEL k", ""},
		{"threads swap pooled connections", "200 " + aHolds + "300 1:2 SET k $B NX PX 1000; 301 1:2 DEL k; 350 1:2 SET k $B NX PX 1000; 400 1 DEL k", ""},
		{"unique jobs on two hosts", "200 1 SET k 1 NX PX 1000; 300 2 DEL k; 400 2 SET k 1 NX PX 1000; 500 1 DEL k; 600 1 SET k 1 NX PX 1000; 700 1 DEL k", ""},
		{"and they pause in between", "200 1 SET k 1 NX PX 1000; 300 2 DEL k;" + jobs(400) + jobs(2400) + jobs(4400) + jobs(6400), ""},

		{"a late EXPIRE", "200 " + aHolds + "1300 " + bHolds + "1500 1 PEXPIRE k 1000", "overrun confirmed, foreign-renewal confirmed"},
		{"a waiter's EXPIRE", "200 " + aHolds + "400 2 MULTI; 400 2 SETNX k $B; 400 2 EXPIRE k 1; 400 2 EXEC", "foreign-renewal confirmed"},
		{"the holder's EXPIRE", "200 " + aHolds + every(300, 400, 2000, "1 SET k $A NX PX 1000", "1 GET k", "1 EXPIRE k 1"), ""},
		{"a waiter repairs a missing TTL", "200 1 SETNX k $A; 2000 2 SETNX k $B; 2001 2 EXPIRE k 1", ""},

		{"SETNX, then EXPIRE", "200 1 SETNX k $A; 201 1 EXPIRE k 1", "non-atomic-acquire confirmed"},
		{"both in a transaction", "200 1 MULTI; 200 1 SETNX k $A; 200 1 EXPIRE k 1; 200 1 EXEC", ""},
		{"both in a script", "200 1 EVALSHA a 1 k $A 1 | setnx k $A | expire k 1", ""},
		{"a rate limiter", "200 1 SETNX k 0; 201 1 EXPIRE k 1; 202 1 INCR k", ""},
		{"GET, then DEL", "200 " + aHolds + "300 1 GET k; 301 1 DEL k", "non-atomic-release confirmed"},
		{"with WATCH", "200 " + aHolds + "300 1 WATCH k; 300 1 GET k; 301 1 MULTI; 301 1 DEL k; 301 1 EXEC", ""},
		{"GET before the attempt", "199 1 GET k; 200 " + aHolds + "210 1 DEL k", ""},
		{"a key that only its retries show to be a lock",
			"200 1 SET job $A NX EX 9;" + every(300, 300, 900, "2 SET job $B NX EX 9") + "1000 1 GET job; 1001 1 DEL job", "non-atomic-release suspected"},
		{"a one-time code", "200 1 SET otp $A NX PX 1000; 300 1 GET otp; 301 1 DEL otp", ""},
		{"a script checks it late", "200 1 SET otp $A NX PX 1000; 1100 1 EVALSHA r 1 otp $A | get otp | del otp; " +
			"1200 1 SET otp $B NX PX 1000; 2500 1 EVALSHA r 1 otp $B | get otp",
			"overrun suspected, near-ttl suspected"},
		{"a checked release and waiters show a lock", "100 2 SET job $C NX PX 1000; 150 2 EVALSHA r 1 job $C | get job | del job; " +
			"200 1 SET job $A NX PX 1000;" + every(300, 300, 900, "2 SET job $B NX PX 1000") + "1500 1 EVALSHA r 1 job $A | get job", "overrun confirmed"},

		{"the value 1", "200 1 SET k 1 NX PX 1000; 300 1 DEL k", "constant-value confirmed"},
		{"one value on two hosts", "200 " + aHolds + "300 1 DEL k; 400 2 SET k $A NX PX 1000; 500 2 DEL k", "constant-value likely"},
		{"a throttle", every(700, 200, 5000, "1 SET k 1 NX PX 1000", "2 SET k 1 NX PX 1000"), ""},
		{"equal timestamps", "200 1 SET k 1700000000 NX PX 1000; 300 1 DEL k; 400 2 SET k 1700000000 NX PX 1000; 500 2 DEL k", ""},

		{"90% of the TTL", "200 " + aHolds + "1100 " + aReleases, "near-ttl confirmed"},
		{"70% of the TTL", "200 " + aHolds + "900 " + aReleases, ""},
		{"a client that renews late by design",
			"200 " + aHolds + "1100 " + aReleases + "1200 " + bHolds + "2150 2 EVALSHA e 1 k $B 1000 | get k | pexpire k 1000", ""},

		{"opposite order", two("1 SET lock:y $C NX PX 1000", "2 SET k $1 NX PX 1000") + "1300 " + aFails, "overrun confirmed, deadlock suspected"},
		{"opposite order, by token", two("1:2 SET lock:y $A NX PX 1000", "2:2 SET k $B NX PX 1000") + "1300 " + aFails, "overrun confirmed, deadlock likely"},
		{"leases that are never released", two("1 SET lock:y $A NX PX 1000", "2 SET k $B NX PX 1000") + "1300 9 PING", ""},
		{"its own lock", "200 " + aHolds + every(50, 210, 1160, "1 SET k $C NX PX 1000") +
			"1210 1 SET k $C NX PX 1000; 1300 1 EVALSHA r 1 k $C | get k | del k; 1301 " + aFails,
			"overrun confirmed, deadlock suspected"},
		{"its own lock, without a TTL", "200 1 SETNX k $A;" + every(100, 300, 11000, "1 SETNX k $A"), "deadlock suspected"},
		{"tasks that share connections and renew", "0 9 DEL lock:y; 200 " + aHolds + "200 2 SET lock:y $B NX PX 1000;" +
			every(200, 210, 12000, "1 SET lock:y $C NX PX 1000", "2 SET k $1 NX PX 1000",
				"1 EVALSHA e 1 k $A 1000 | get k | pexpire k 1000", "2 EVALSHA e 1 lock:y $B 1000 | get lock:y | pexpire lock:y 1000"), ""},

		{"500 attempts a second", "200 " + aHolds + every(2, 201, 900, "2 SET k $B NX PX 1000"), "busy-polling confirmed"},
		{"100 attempts a second", "200 " + aHolds + every(10, 201, 900, "2 SET k $B NX PX 1000"), ""},
		{"a burst of tasks", "200 " + aHolds + every(1, 201, 230, "2 SET k a1b2c3d4-# NX", "2 SET k e5f6a7b8-# NX", "2 SET k c9d0e1f2-# NX") +
			"460 2 SET k $C NX", ""},
	} {
		if got := found(replayed(t, "0 9 DEL k;"+c.rows+"; 20000 9 PING")); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAnOverrunHasItsEvidence(t *testing.T) {
	all, _ := replayed(t, "0 9 DEL k; 200 1 SET k $A NX PX 1000; 1300 2 SET k $B NX PX 1000; 1500 1 EVALSHA r 1 k $A | get k").Findings()
	want := []Step{
		{at(200), "10.0.0.1:5000", "acquired the lock with a TTL of 1s"}, {at(1200), "", "the lock expired"},
		{at(1300), "10.0.0.2:5000", "acquired the lock with a TTL of 1s"}, {at(1500), "10.0.0.1:5000", "release failed, 300ms after the expiry"},
	}
	if f := all[0]; f.Overlap != 200*time.Millisecond || f.Count != 1 || !slices.Equal(f.Evidence, want) ||
		!slices.Equal(f.Clients, []string{"10.0.0.1:5000", "10.0.0.2:5000"}) || !strings.Contains(f.Fix, "TTL to 4s") {
		t.Errorf("%+v", f)
	}
}

func TestOverrunsAreLikelyIfNoReleaseEverSucceeds(t *testing.T) {
	r := replayed(t, "0 1 SET k $A NX PX 1000;"+every(100, 50, 1050, "2 SET k $B NX PX 1000")+"1500 1 EVALSHA r 1 k $A | get k; 1600 9 PING")
	if all, _ := r.Findings(); found(r) != "overrun likely" || all[0].Overlap != 450*time.Millisecond {
		t.Errorf("%+v", all)
	}
}

func TestReadingsBridgeGaps(t *testing.T) {
	for _, c := range []struct {
		name    string
		second  int // at which the second sample ends
		reading Reading
		rows    string
		want    string
	}{
		{"the expiry is unchanged", 2, read(1005, "", 1200), "1500 1 EVALSHA r 1 k $A | get k", "overrun confirmed"},
		{"it expired in the gap", 3, read(2005, "", 0), "2500 1 EVALSHA r 1 k $A | get k", "overrun likely"},
		{"it was released in the gap", 2, read(1005, "", 0), "1500 1 EVALSHA r 1 k $A | get k", ""},
		{"it was renewed in the gap", 3, read(2005, "", 2600), "2500 1 EVALSHA r 1 k $A | get k | del k", ""},
		{"it was renewed in the gap and is deleted", 3, read(2005, "", 2600), "2500 1 DEL k", ""},
	} {
		r := New(Config{})
		sample(t, r, 1, "200 1 SET k $A NX PX 1000")
		r.Observe([]Reading{read(1001, tokenA, 1200)})
		sample(t, r, c.second, c.rows, c.reading)
		if found(r) != c.want {
			t.Errorf("%s: %q, want %q", c.name, found(r), c.want)
		}
	}
}
