package trace

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestWhoHoldsAndWaits(t *testing.T) {
	for _, c := range []struct {
		name, rows, stored string
		expiry             int
		want               string
	}{
		{"a holder that never renews", "0 2 SET k $B NX EX 10; 100 2 SET k $B NX EX 10; 150 3 SET k $C NX EX 10",
			tokenA, 5000, "2 waits×1 confirmed, 3 waits×1 likely"},
		{"acquired in the sample", "10 1 set k $A ex 10 nx; 11 2 SET k $B NX EX 10", tokenA, 10010, "1 acquired confirmed, 2 waits×1 likely"},
		{"acquired just after the sample", "900 1 SET k $A NX EX 10", tokenA, 11005, "1 tried likely"},
		{"a token for each attempt", "0 2 SET k $B NX EX 10; 50 2 SET k $C NX EX 10", tokenA, 5000, "2 waits×1 confirmed"},
		{"threads on one connection", "0 2 SET k $B NX; 1 2 SET k $C NX; 100 2 SET k $B NX; 101 2 SET k $C NX", tokenA, 0, "2 waits×2 confirmed"},
		{"a waiter that gives up and tries a new token", "0 2 SET k $B NX; 100 2 SET k $B NX; 200 2 SET k $C NX; 300 2 SET k $C NX",
			tokenA, 0, "2 waits×1 confirmed"},
		{"the first attempt with its new token", "0 2 SET k $B NX; 100 2 SET k $B NX; 200 2 SET k $C NX", tokenA, 0, "2 waits×1 confirmed"},
		{"a thread that joins another", "0 2 SET k $B NX; 100 2 SET k $B NX; 150 2 SET k $C NX; 200 2 SET k $B NX", tokenA, 0, "2 waits×2 confirmed"},
		{"renewed by a script", "5 1 EVALSHA s 1 k $A 10000 | get k | pexpire k 10000", tokenA, 10005, "1 renewed confirmed"},
		{"a leader that tries SET NX before each renewal", every(200, 0, 800, "1 SET k $A NX EX 10", "1 EVALSHA s 1 k $A 10000 | get k | pexpire k 10000"),
			tokenA, 10800, "1 renewed confirmed"},
		{"renewed with PEXPIREAT", "5 1 EVALSHA s 1 k $A 1700000009000 | get k | pexpireat k 1700000009000", tokenA, 9000, "1 renewed confirmed"},
		{"renewed with SET XX", "5 1 EVALSHA s 1 k $A 10000 | get k | set k $A XX PX 10000", tokenA, 10005, "1 renewed confirmed"},
		{"the renewal of a lost lock", "5 1 EVALSHA s 1 k $B 10000 | get k", tokenA, 9000, ""},
		{"attempts that only read", every(100, 0, 300, "2 EVALSHA s 1 k $B 10000 | GET k"), tokenA, 9000, "2 waits×1 confirmed"},
		{"NOSCRIPT", "5 1 EVALSHA s 1 k $A 10000; 6 2 GET other", tokenA, 9000, ""},
		{"a plain EXPIRE", "5 2 EXPIRE k 10", tokenA, 10005, ""},
		{"node-redlock", "0 2 evalsha a 1 k $B 2000 | exists k; 9 1 evalsha e 1 k $A 2000 | get k | set k $A PX 2000; 200 2 evalsha a 1 k $B 2000 | exists k",
			tokenA, 2009, "1 renewed confirmed, 2 waits×1 confirmed"},
		{"Redisson acquires", "0 1 EVALSHA s 1 k 30000 $1 | exists k | hincrby k $1 1 | pexpire k 30000; " +
			"5 2 EVALSHA s 1 k 30000 $2 | exists k | hexists k $2 | pttl k",
			thread1, 30000, "1 acquired confirmed, 2 waits×1 likely"},
		{"Redisson renews", "0 1 EVALSHA s 1 k 30000 $1 | hexists k $1 | pexpire k 30000; 5 2 EVALSHA s 1 k 30000 $2 | hexists k $2",
			thread1, 30000, "1 renewed confirmed"},
		{"Symfony", "0 1 EVALSHA s 1 k 1.5 $A 9000 | ZSCORE k $A | ZCOUNT k -inf +inf | ZADD k 1 $A | ZADD k 1 __write__ | PEXPIREAT k 1700000009000;" +
			"5 2 EVALSHA s 1 k 1.5 $B 9000 | ZSCORE k $B | ZCOUNT k -inf +inf", tokenA, 9000, "1 acquired confirmed, 2 waits×1 likely"},
		{"the value 1 does not name a waiter", "0 2 SET k 1 NX EX 10; 100 2 SET k 1 NX EX 10", "1", 5000, "2 waits×1 confirmed"},
		{"the value 1 with its expiry", "10 1 SET k 1 NX EX 10; 50 2 SET k 1 NX EX 10", "1", 10010, "1 acquired likely, 2 waits×1 likely"},
		{"the value 1, too close to tell", "10 1 SET k 1 NX EX 10; 11 2 SET k 1 NX EX 10", "1", 10010, "2 waits×1 likely"},
		{"a constant that looks random", "0 2 SET k $A NX EX 10; 100 2 SET k $A NX EX 10", tokenA, 5000, "2 waits×1 confirmed"},
		{"a constant without a TTL", "0 2 SETNX k $A; 100 2 SETNX k $A", tokenA, 0, "2 waits×1 confirmed"},
		{"SETNX after a DEL", "0 3 DEL k; 5 1 SETNX k $A; 6 1 EXPIRE k 10; 7 2 SETNX k $B", tokenA, 10006, "1 acquired confirmed, 2 waits×1 likely"},
		{"a token on two hosts", "0 1 SET k $A NX EX 10; 5 2 EVALSHA s 1 k $A | get k | expire k 10", tokenA, 10005, "2 renewed likely"},
		{"an undo", withOperator(t, "0 9 UNDO SET $A | exists k | SET k $A"), tokenA, 9000, ""},
		{"a handover by the releasing client", "0 1 EVALSHA s 1 k $A | GET k | SET k $B PX 9000", tokenB, 9000, ""},
		{"each client writes its name", "0 2 SET k web-2 NX EX 10; 5 1 SET k web-1 NX EX 10; " +
			"9 3 SET k web-3 NX EX 10; 50 2 SET k web-2 NX EX 10; 500 1 EXPIRE k 10",
			"web-1", 10500, "1 acquired likely, 2 waits×1 confirmed, 3 waits×1 likely"},
		{"a name is never confirmed", "0 2 SET k web-2 NX EX 10; 5 1 SET k web-1 NX EX 10; 9 3 SET k web-3 NX EX 10",
			"web-1", 10005, "1 acquired likely, 2 waits×1 likely, 3 waits×1 likely"},
		{"two words may be constants", "0 2 SET k nightly NX EX 10; 5 1 SET k manual NX EX 10", "manual", 5000, "2 waits×1 likely, 1 waits×1 likely"},
		{"asleep in BLPOP", "0 2 SET k $B NX EX 10; 1 2 BLPOP lock-signal:k 10; 2 3 BLPOP jobs 10", tokenA, 5000, "2 waits×1 confirmed"},
		{"a wait that is over", "0 1 SET k $A NX EX 10; 10 2 SET k $B NX EX 10; 20 2 SET k $B NX EX 10; 30 1 DEL k", "", 0, ""},
	} {
		r := New(Config{})
		sample(t, r, 1, c.rows)
		r.Observe([]Reading{read(1010, c.stored, c.expiry)})
		if clients(r) != c.want {
			t.Errorf("%s: %q, want %q", c.name, clients(r), c.want)
		}
	}
}

func TestANameLastsAsLongAsItsHold(t *testing.T) {
	r := New(Config{})
	for i, step := range []struct {
		rows, stored string
		expiry       int
		want         string
	}{
		{"0 1 SET k $A NX EX 10; 800 2 SET k $B NX EX 10; 900 2 SET k $B NX EX 10", tokenA, 10000, "1 acquired confirmed, 2 waits×1 confirmed"},
		{"1500 2 SET k $B NX EX 10", tokenA, 10000, "1 acquired confirmed, 2 waits×1 confirmed"},
		{"2500 9 PING", tokenB, 12000, "2 tried likely"},
		{"3500 2 SET k $B IFEQ $B PX 9000", tokenB, 12500, "2 renewed confirmed"},
		{"4500 9 PING", tokenC, 14000, ""},
		{"5500 3 SET k 1 NX EX 10", "1", 15500, "3 acquired likely"},
		{"6500 9 PING", "1", 15500, "3 acquired likely"},
		{"7500 9 PING", "1", 17000, ""},
	} {
		sample(t, r, i+1, step.rows)
		r.Observe([]Reading{read(1000*i+1001, step.stored, step.expiry)})
		if clients(r) != step.want {
			t.Errorf("sample %d: %q, want %q", i+1, clients(r), step.want)
		}
	}
}

func TestHoldAndWaitTimes(t *testing.T) {
	l := replayed(t, `0 9 PING; 600 1 SET k $A NX EX 10; 610 2 SET k $B NX EX 10; 660 2 SET k $B NX EX 10; 680 1 EVALSHA s 1 k $A | get k | del k;
		710 2 SET k $B NX EX 10; 730 2 EVALSHA s 1 k $B | get k | del k; 800 1 SET k $C NX PX 10; 830 1 DEL k`).Locks()[0]
	ms := func(n time.Duration) Span { return Span{Duration: n * time.Millisecond} }
	if l.Acquisitions != 3 || l.FailedAttempts != 2 || l.Waited != 100*time.Millisecond || len(l.Waiters) != 0 || !l.Free ||
		l.Hold != (Times{3, ms(30), ms(80)}) || l.Wait != (Times{1, ms(100), ms(100)}) ||
		!maps.Equal(l.Acquirers, map[string]int{"10.0.0.1": 2, "10.0.0.2": 1}) {
		t.Errorf("%+v", l)
	}
}

func TestSharedAndQueuedLocks(t *testing.T) {
	const permit = " EVALSHA a 1 k TOKEN 9000 | zcard k | zadd k 1 TOKEN | pexpire k 9000;"
	for _, c := range []struct{ name, rows, want string }{
		{"a semaphore", "0 1" + strings.ReplaceAll(permit, "TOKEN", "$A") + "100 2" + strings.ReplaceAll(permit, "TOKEN", "$B") + "200 1 ZREM k $A",
			"2 acquired confirmed"},
		{"a release that grants the lock", `0 1 SET k $A NX PX 9000; 100 2 SET k $B NX PX 9000; 200 1 EVALSHA r 1 k $A | get k | del k | set k $B PX 9000;
			300 2 EVALSHA e 1 k $B 9000 | get k | pexpire k 9000`, "2 renewed confirmed"},
	} {
		r := replayed(t, c.rows)
		if l := r.Locks()[0]; clients(r) != c.want || l.Acquisitions != 2 || l.Hold.Max != (Span{Duration: 200 * time.Millisecond}) {
			t.Errorf("%s: %q, %+v", c.name, clients(r), l)
		}
	}
}

func TestRefusedAttemptsAreNoAcquisitions(t *testing.T) {
	for _, unlock := range []string{"DELEX k IFEQ $B", "DELIFEQ k $B", "EVALSHA s 1 k $B | get k"} {
		rows, live := every(200, 100, 900, "2 SET k $B NX PX 30000", "2 "+unlock), New(Config{})
		sample(t, live, 1, rows, read(5, "", 600000))
		for _, r := range []*Replay{live, replayed(t, rows+"950 9 PING")} {
			if l := r.Locks()[0]; l.Acquisitions != 0 || l.FailedAttempts != 5 || clients(r) != "2 waits×1 confirmed" {
				t.Errorf("%s: %+v", unlock, l)
			}
		}
	}
	// A slow client cleans up before the sample's reading, and then in a sample without one.
	slow := New(Config{})
	sample(t, slow, 1, "1 2 SET k $B NX PX 30000; 40 2 DELEX k IFEQ $B", read(60, "", 600000))
	sample(t, slow, 2, "1001 2 SET k $B NX PX 30000; 1040 2 DELEX k IFEQ $B")
	if slow.Locks()[0].Acquisitions != 0 {
		t.Errorf("a slow client: %+v", slow.Locks())
	}
	r := New(Config{})
	sample(t, r, 1, "100 2 SET k $B NX PX 30000; 101 2 DEL k", read(5, "", 600000))
	if r.Locks()[0].Acquisitions != 0 {
		t.Errorf("DEL: %+v", r.Locks())
	}
}

func TestWaitedIsTheSampledPartOfAWait(t *testing.T) {
	for name, c := range map[string]struct {
		second int // at which the second sample ends
		rows   string
	}{
		"a retry in the next sample":        {2, "1100 2 SET k $B NX EX 10"},
		"an acquisition in the next sample": {2, "1050 1 DEL k; 1100 2 SET k $B NX EX 10"},
		"a retry after a gap":               {9, "8100 2 SET k $B NX EX 10"},
	} {
		r := New(Config{})
		sample(t, r, 1, "100 2 SET k $B NX EX 10")
		sample(t, r, c.second, c.rows)
		if r.Locks()[0].Waited != time.Second {
			t.Errorf("%s: %+v", name, r.Locks())
		}
	}
}

func TestWhichKeysAreInferredToBeLocks(t *testing.T) {
	tries := func(value string) string { return every(400, 0, 800, "2 SET job "+value+" NX EX 900") }
	for _, c := range []struct {
		name, rows string
		want       bool
	}{
		{"one token", tries("$B"), true},
		{"a host name", tries("web-2"), true},
		{"a token for each attempt", "0 2 SETNX job $B; 500 2 SETNX job $C; 900 2 SETNX job $1", true},
		{"a checked release", "0 2 SET job $B NX EX 9; 5 2 EVALSHA s 1 job $B | get job | del job", true},
		{"a late DEL, and the next holder's", "0 1 SET job $B NX PX 200; 300 2 SET job $C NX PX 600; 500 1 DEL job; 700 2 DEL job", true},
		{"a cache that two hosts fill and clear", "0 1 SET job $B NX PX 200; 90 2 GET job; 300 2 SET job $C NX PX 600; 500 1 DEL job; 700 2 DEL job", false},
		{"a code that is issued again and used", "0 1 SET job $B NX PX 200; 300 2 SET job $C NX PX 600; 500 1 DEL job", false},
		{"the stored value", tries("$A"), false},
		{"a counter", tries("0"), false},
		{"a flag", tries("1"), false},
		{"a repeated request", "0 2 SET job $A NX; 900 2 SET job $B NX", false},
		{"a cache miss in several clients", "0 1 SET job $A NX; 1 2 SET job $B NX; 2 3 SET job $C NX", false},
		{"a race to fill a cache, and the next fill", "0 1 SET job $A NX PX 800; 90 2 SET job $B NX PX 800; 850 1 SET job $C NX PX 800", false},
		{"one token for longer than its TTL", every(400, 0, 800, "2 SET job $B NX PX 500"), true},
		{"deleted in between", "0 2 SET job $B NX; 400 2 SET job $C NX; 500 2 DEL job; 800 2 SET job $A NX", false},
		{"expired in between", "0 2 SET job $B NX PX 99; 400 2 SET job $C NX PX 99; 800 2 SET job $A NX PX 99", false},
	} {
		r, reading := New(Config{}), read(1001, tokenA, 0)
		sample(t, r, 1, c.rows)
		reading.Key = "job"
		r.Observe([]Reading{reading})
		if locks := r.Locks(); (len(locks) == 1) != c.want || c.want && !locks[0].Inferred {
			t.Errorf("%s: %+v", c.name, locks)
		}
	}
}

func TestFinishedLocksAreDroppedFirst(t *testing.T) {
	r := New(Config{MaxLocks: 100})
	sample(t, r, 1, "0 1 SET k $A NX EX 600;"+every(100, 100, 900, "2 SET k $B NX EX 600"))
	sample(t, r, 2, every(1, 1000, 1999, "3 SET lock:# $C NX EX 30", "4 SET lock:# $1 NX EX 30", "4 SET lock:# $1 NX EX 30", "3 DEL lock:#"))
	locks := r.Locks()
	if s := r.EndSample(at(2000), at(2001), nil); !s.Truncated || len(locks) > 100 || locks[len(locks)-1].Key != "lock:k" {
		t.Errorf("%+v, %d locks", s, len(locks))
	}
}

func TestSamplesDropFinishedOrdersAfterTenMinutes(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "0 1 SET lock:order:99999 $A NX EX 3600; 10 2 SET k $B NX EX 30; 20 2 DEL k;"+
		"30 4 SET lock:order:88888 $1 NX EX 30; 40 5 SET lock:order:77777 $2 NX")
	sample(t, r, 3, every(1, 1000, 2999, "3 SET lock:order:# $C NX EX 30", "3 DEL lock:order:#"))
	sample(t, r, 500, "")
	if n := r.LockCount(); n < 2000 {
		t.Errorf("%d keys are left after eight minutes", n)
	}
	sample(t, r, 700, "")
	var left []string
	for _, l := range r.Locks() {
		left = append(left, l.Key)
	}
	slices.Sort(left)
	if want := []string{"lock:k", "lock:order:77777", "lock:order:99999"}; !slices.Equal(left, want) {
		t.Errorf("%d keys are left, want only %q", len(left), want)
	}
}

func TestManyConnectionsDoNotHideLaterAttempts(t *testing.T) {
	r := replayed(t, "0 9 DEL k; 0 1 SET k 1 NX;"+every(1, 1, maxWaits+10, "2 SET k token-#-a1b2c3d4 NX"))
	if l := r.table.locks[lockID{0, "lock:k"}]; l.failures != maxWaits+10 || len(l.waits) > maxWaits {
		t.Errorf("%d failed attempts, %d waits", l.failures, len(l.waits))
	}
}

func TestALeaderDoesNotWaitForItself(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, every(200, 0, 800, "1 SET k $A NX EX 10", "1 EVALSHA s 1 k $A 10000 | get k | pexpire k 10000"))
	if waited := r.Locks()[0].Waited; waited != 0 {
		t.Errorf("it waited for %v", waited)
	}
}

func TestClientsThatGiveUpCountTowardsAConvoy(t *testing.T) {
	for timeout, want := range map[int]bool{6000: true, 2000: false} {
		// Client 1 gets the lock each second at its first attempt. Five others give up, and five more have just begun to wait.
		rows := every(1000, 0, 8000, "1 SET k $A# NX PX 8000") + every(1000, 900, 8000, "1 DEL k")
		for n := range 5 {
			rows += every(200, 10+n, timeout, fmt.Sprintf("2:%d SET k $B%d NX PX 8000", n, n))
			rows += every(200, 7010+n, 8500, fmt.Sprintf("3:%d SET k $C%d NX PX 8000", n, n))
		}
		_, _, waits := replayed(t, inOrder(rows)).Holds(0).Traced("lock:k")
		if waits.Convoy() != want {
			t.Errorf("clients give up after %d ms: %+v", timeout, waits)
		}
	}
}

func TestAConstantThatClientsKeepTryingIsWanted(t *testing.T) {
	for _, c := range []struct {
		name, key, first, second string
		want                     bool
	}{
		{"two attempts", "shop.invoices", "0 1 SET $K 1 NX EX 3600", "4500 1 SET $K 1 NX EX 3600", true},
		{"at once", "shop.invoices", "0 1 SET $K 1 NX EX 3600; 9 2 SET $K 1 NX EX 3600", "", false},
		{"deleted in between", "shop.invoices", "0 1 SET $K 1 NX EX 3600; 9 1 DEL $K", "4500 1 SET $K 1 NX EX 3600", false},
		{"a counter", "shop.invoices", "0 1 SET $K 0 NX EX 3600; 1 1 INCR $K", "4500 1 SET $K 0 NX EX 3600", false},
		{"named like a cache", "cache:invoices", "0 1 SET $K 1 NX EX 3600", "4500 1 SET $K 1 NX EX 3600", false},
	} {
		r := New(Config{})
		for second, rows := range []string{c.first, "", "", "", c.second} {
			sample(t, r, second+1, strings.ReplaceAll(rows, "$K", c.key))
		}
		if r.RecentLocks(0, time.Minute, nil)[c.key].Wanted != c.want {
			t.Errorf("%s: %+v", c.name, r.Locks())
		}
	}
}
