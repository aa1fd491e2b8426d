package trace

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
)

// stuck replays a sample on a key that another client holds throughout, and that expires at a time. K stands for the key.
func stuck(t *testing.T, key, rows string, expiry int) *Replay {
	t.Helper()
	r, stored := New(Config{}), read(1001, tokenA, expiry)
	stored.Key = key
	sample(t, r, 1, strings.ReplaceAll(rows, " K", " "+key))
	r.Observe([]Reading{stored})
	return r
}

func usedAsLock(r *Replay, key string) bool {
	r.Holds(0).Groups(at(1001))
	return r.Holds(0).UsedAsLock(key)
}

func TestRefusedAttemptsShowALockUnderAnyName(t *testing.T) {
	const ownToken, newToken = "SET K $B NX EX 600", "SET K 8743c9c0a795b907c7fd6c719a6b1# NX EX 600"
	for _, c := range []struct {
		name, key, attempt string
		want               bool
	}{
		{"a script tests with EXISTS", "invoices", "EVALSHA a 1 K $B 600000 | exists K", true},
		{"a script tests with GET", "invoices", "EVALSHA a 1 K a1b2c3d4e5f6-# 600000 | get K", true},
		{"a script tests with MGET", "invoices", "EVALSHA a 1 K a1b2c3d4e5f6-# 600000 | mget K", true},
		{"a script without a TTL", "invoices", "EVAL call('exists')call('set') 1 K $B | exists K", true},
		{"Symfony", "invoices", "EVALSHA a 1 K 1.5 $B 300000 | TYPE K | TIME | ZREMRANGEBYSCORE K 0 1 | ZSCORE K $B | ZCOUNT K -inf +inf", true},
		{"a rate limiter counts", "invoices", "EVALSHA a 1 K $B 60000 | zremrangebyscore K 0 1 | zcard K", false},
		{"a queue's script does more", "invoices", "EVALSHA a 1 K $B 30000 | exists K | rpoplpush wait active", false},
		{"a script that cannot write", "invoices", "EVAL call('exists') 1 K $B 30000 | exists K", false},
		{"a script without a token", "invoices", "EVALSHA a 1 K 5 30000 | exists K", false},
		{"a script that reads another key", "invoices", "EVALSHA a 1 other $B 30000 | exists K", false},
		{"a waiter under a registry's name", "billing-registry:account-4077", newToken, true},
		{"a waiter under a cache's name", "cache:invoices:7", ownToken, true},
		{"Laravel's lock in its cache", "laravel_database_laravel_cache:invoices", "SET K x7Kq2Lm9Zp4Rt# EX 600 NX", true},
		{"clients fill a cache", "cache:invoices:7", newToken, false},
		{"a client hits a rate limit", "ratelimit:7", newToken, false},
		{"a client routes a user", "sticky:7", "SET K web-2 NX EX 600", false},
	} {
		r := stuck(t, c.key, every(200, 100, 900, "2 "+c.attempt), 300_000)
		running, _, _ := r.Holds(0).Traced(c.key)
		if got := usedAsLock(r, c.key); got != c.want || c.want && running.Refused.Count < 4 {
			t.Errorf("%s: used as a lock: %v, with %d refused attempts", c.name, got, running.Refused.Count)
		}
	}
}

func TestWhichKeyIsTriedWithTokens(t *testing.T) {
	for _, c := range []struct {
		key, attempt string
		want         bool
	}{
		{"invoices", "SET K $B NX EX 600", true},
		{"invoices", "SET K 1 NX EX 600", false},
		{"dedup:7", "SET K $B NX EX 600", false},
	} {
		locks := stuck(t, c.key, every(200, 100, 900, "2 "+c.attempt), 300_000).Locks()
		got := len(locks) == 1 && locks[0].TriedTokens == dialect.TokenFormOf(tokenB)
		if got != c.want {
			t.Errorf("%+v: %+v", c, locks)
		}
	}
}

func TestWhenOneAttemptIsWorthARead(t *testing.T) {
	const laravel = "SET laravel_database_cache:a x7Kq2Lm9Zp4Rt8Vw EX 600 NX"
	for rows, want := range map[string]bool{
		"100 2 " + laravel: true,
		"100 2 " + laravel + "; 200 2 DEL laravel_database_cache:a":                  false,
		"100 2 EVALSHA a 1 pdf 1.5 $B 300000 | ZSCORE pdf $B | ZCOUNT pdf -inf +inf": true,
		"100 2 SET request:7 $B NX EX 86400":                                         false,
	} {
		r := New(Config{})
		sample(t, r, 1, rows)
		if got := r.Unclassified(); (len(got) == 1) != want {
			t.Errorf("%s: %q", rows, got)
		}
	}
}

func TestOneAttemptThatMeetsAnotherTokenIsWanted(t *testing.T) {
	for _, c := range []struct {
		name, key, attempt string
		read, wanted       bool
	}{
		{"a scheduler is refused", "cron:report", "SET K $B NX EX 600", true, true},
		{"a request stores its token", "request:7", "SET K $A NX EX 300", true, false},
		{"a duplicate sets a marker", "seen:7", "SET K 1 NX EX 600", false, false},
		{"an idempotency key", "idempotency:7", "SET K $B NX EX 600", false, false},
	} {
		r := New(Config{})
		sample(t, r, 1, "100 2 "+strings.Replace(c.attempt, "K", c.key, 1))
		isRead := len(r.Undecided()) == 1
		r = stuck(t, c.key, "100 2 "+c.attempt, 299_100)
		isWanted := r.RecentLocks(0, time.Minute, nil)[c.key].Wanted
		if isRead != c.read || isWanted != c.wanted || usedAsLock(r, c.key) {
			t.Errorf("%s: read %v, wanted %v, used as a lock %v", c.name, isRead, isWanted, usedAsLock(r, c.key))
		}
	}
}

func TestKeysOfSmallGroupsAreReadFirst(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "100 2 SET a:1 $A NX EX 600; 110 2 SET a:2 $B NX EX 600; 120 3 SET report $C NX EX 600")
	got := strings.Join(r.Undecided(), " ")
	if got != "report a:1 a:2" {
		t.Error(got)
	}
}

func TestAScriptedThrottleIsNoLock(t *testing.T) {
	for _, argument := range []string{"bull:mail:", "a1b2c3d4e5f6-#"} {
		r, stored := New(Config{}), read(1001, "1700000000000", 30_000)
		stored.Key = "stalled-check"
		sample(t, r, 1, every(200, 0, 800, "2 EVALSHA a 1 stalled-check "+argument+" 1700000000000 30000 | EXISTS stalled-check"))
		r.Observe([]Reading{stored})
		if usedAsLock(r, stored.Key) {
			t.Errorf("with the argument %s", argument)
		}
	}
}

func TestOtherCommandsThatLeaveALockWithItsHolder(t *testing.T) {
	for _, c := range []struct {
		name, command, stored string
		want                  int
	}{
		{"GETSET of a constant", "GETSET k 1", "1", 3},
		{"GETSET resets a counter", "GETSET k 0", "0", 0},
		{"GETSET replaces the token", "GETSET k $B", tokenB, 0},
		{"HSETNX", "HSETNX k shop.lock.a 1", "shop.lock.a", 3},
		{"HSETNX of another field", "HSETNX k shop.lock.b 1", "shop.lock.a", 0},
	} {
		r := New(Config{})
		sample(t, r, 1, every(300, 100, 700, "2 "+c.command), read(5, c.stored, 0))
		running, _, _ := r.Holds(0).Traced("lock:k")
		if running.Refused.Count != c.want || found(r) != "" {
			t.Errorf("%s: %d refused attempts, want %d; findings %q", c.name, running.Refused.Count, c.want, found(r))
		}
	}
}

func TestARefusedScriptShowsItsTTL(t *testing.T) {
	const symfony = "EVALSHA a 1 K 1.5 $B 300000 | ZSCORE K $B | ZCOUNT K -inf +inf"
	symfonyHolds := func(ttl, expiry string) string {
		return "0 3 EVALSHA a 1 lock:y 1.5 $C 300000 | ZSCORE lock:y $C | ZCOUNT lock:y -inf +inf | ZADD lock:y 1 $C | PEXPIREAT lock:y 1700000300000;" +
			"1 3 EVALSHA e 1 lock:y 1.5 $C " + ttl + " | ZSCORE lock:y $C | ZADD lock:y 1 $C | PEXPIREAT lock:y " + expiry + ";"
	}
	for _, c := range []struct {
		name, before, attempt string
		want                  time.Duration
	}{
		{"redislock", "", "EVALSHA a 1 K $B 22 600000 | msetnx K $B | getrange K 0 21", 10 * time.Minute},
		{"seconds, by the time that is left", "", "EVALSHA a 1 K $B 600 | exists K", 10 * time.Minute},
		{"milliseconds, of another client", "", "EVALSHA a 1 K $B 10000 | exists K", 10 * time.Second},
		{"too few seconds", "", "EVALSHA a 1 K $B 60 | exists K", 60 * time.Millisecond},
		{"seconds, by the text", "", "EVAL call('exists')call('setex') 1 K $B 7000 | exists K", 7000 * time.Second},
		{"beside a timestamp", "", "EVALSHA a 1 K $B 1700000000000 600000 | exists K", 10 * time.Minute},
		{"two numbers", "", "EVALSHA a 1 K $B 5000 600000 | exists K", 0},
		{"and a successful call", "0 3 EVALSHA a 1 lock:y $C 20 5000 | exists lock:y | set lock:y $C EX 20;",
			"EVALSHA a 1 K $B 7000 5000 | exists K", 7000 * time.Second},
		{"Symfony may set another", "", symfony, 0},
		{"Symfony sets another", symfonyHolds("120000", "1700000120001"), symfony, 0},
		{"Symfony keeps it", symfonyHolds("300000", "1700000300001"), symfony, 5 * time.Minute},
	} {
		r := stuck(t, "lock:k", c.before+every(200, 200, 800, "2 "+c.attempt), 200_000)
		running, _, _ := r.Holds(0).Traced("lock:k")
		if got := running.Refused; got.TTL != c.want || got.Mixed || got.Count != 4 {
			t.Errorf("%s: %+v, want a TTL of %v", c.name, got, c.want)
		}
	}
}

func TestScriptedOverrunsUnderAnyName(t *testing.T) {
	const (
		leads     = "1 EVALSHA a 1 K $A 1000 | get K | set K $A PX 1000"
		standsBy  = "2 EVALSHA a 1 K $B 1000 | get K"
		nxLeads   = "1 EVALSHA a 1 K $A 1000 | set K $A NX PX 1000 | get K | pexpire K 1000"
		nxStandBy = "2 EVALSHA a 1 K $B 1000 | set K $B NX PX 1000 | get K"
		obtains   = " EVALSHA a 1 K $A 22 1000 | msetnx K $A | pexpire K 1000;"
	)
	for name, c := range map[string]struct{ rows, want string }{
		"a healthy leader": {every(300, 100, 59_800, leads, standsBy), ""},
		"a stalled leader": {
			every(300, 100, 2500, leads, standsBy) + every(300, 2800, 3400, standsBy) + "3700 " + standsBy + " | set K $B PX 1000",
			"overrun suspected ×1 by 1",
		},
		"a healthy leader that tries SET NX first": {every(300, 100, 59_800, nxLeads, nxStandBy), ""},
		"a stalled leader that tries SET NX first": {
			every(300, 100, 2500, nxLeads, nxStandBy) + every(300, 2800, 3400, nxStandBy) + "3700 2 EVALSHA a 1 K $B 1000 | set K $B NX PX 1000;" +
				"4000 " + nxStandBy + " | pexpire K 1000",
			"overrun suspected ×1 by 1",
		},
		"a release that reads with MGET": {
			"100 1" + obtains + "200 1 EVALSHA r 1 K $A | mget K | del K; 300 1" + obtains + "1500 1 EVALSHA r 1 K $A | mget K", "overrun confirmed ×1 by 1",
		},
	} {
		r := New(Config{Libraries: new(dialect.Libraries)})
		if _, err := r.ReadCapture(strings.NewReader("OK\n" + capture(strings.ReplaceAll(c.rows+"; 60000 9 PING", " K", " dispatch")))); err != nil {
			t.Fatal(err)
		}
		if got, _ := summarized(r); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestAttemptsCountBeforeAReadingShowsTheWinner(t *testing.T) {
	const wins = "100 1 SET k $A NX EX 600;"
	for name, c := range map[string]struct {
		rows string
		want int
	}{
		"no other client":           {wins, 0},
		"the hosts of one cron job": {wins + "101 2 SET k $B NX EX 600; 150 3 SET k $C NX EX 600", 2},
		"a client that retries":     {wins + every(200, 200, 800, "2 SET k $B NX EX 600"), 4},
		"one with new tokens":       {wins + every(200, 200, 800, "2 SET k 8743c9c0a795b907c7fd6c719a6b1# NX EX 600"), 4},
		"an earlier hold's refusal": {"50 2 SET k $B NX EX 600;" + wins, 0},
		"a retry since before it":   {"50 2 SET k $B NX EX 600;" + wins + "250 2 SET k $B NX EX 600", 1},
	} {
		r := stuck(t, "lock:k", c.rows, 600_100)
		running, _, _ := r.Holds(0).Traced("lock:k")
		got := running.Refused
		if !running.StartSeen || got.Count != c.want || c.want > 0 && (!got.First.After(running.Start) || got.TTL != 10*time.Minute) {
			t.Errorf("%s: %+v, want %d refused attempts", name, running, c.want)
		}
	}
}

// The replay does not know that the key was free, so it cannot be sure that the attempt succeeded.
func TestTheAcquisitionIsNoRefusedAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		rows, stored string
		expiry, want int
	}{
		"a constant without a TTL":     {"100 1 SETNX k 1", "1", 0, 0},
		"a host name without a TTL":    {"100 1 SET k web-1 NX", "web-1", 0, 0},
		"a token without a TTL":        {"100 1 SETNX k $A", tokenA, 0, 0},
		"a constant with a TTL":        {"100 1 SET k 1 NX EX 600", "1", 600_100, 0},
		"a constant, then EXPIRE":      {"100 1 SETNX k 1; 101 1 EXPIRE k 600", "1", 600_101, 0},
		"a token, then EXPIRE":         {"100 1 SETNX k $A; 101 1 EXPIRE k 600", tokenA, 600_101, 0},
		"EXPIRE on another connection": {"100 1:1 SETNX k 1; 101 1:2 EXPIRE k 600", "1", 600_101, 0},
		"a token that is renewed":      {"100 1 SET k $A NX EX 600; 900 1 EXPIRE k 600", tokenA, 600_900, 0},
		"a constant that is renewed":   {"100 1 SET k 1 NX EX 600; 900 1 EXPIRE k 600", "1", 600_900, 0},
		"three hosts without a TTL":    {"100 1 SETNX k 1; 101 2 SETNX k 1; 102 3 SETNX k 1", "1", 0, 2},
		"three hosts with a TTL":       {"100 1 SET k 1 NX EX 600; 101 2 SET k 1 NX EX 600; 102 3 SET k 1 NX EX 600", "1", 600_100, 2},
		"a client that retries":        {every(200, 100, 700, "1 SETNX k 1"), "1", 0, 4},
		"a later client beside it":     {every(200, 100, 700, "1 SETNX k 1") + "800 2 SETNX k 1", "1", 0, 5},
		"another value is stored":      {"100 1 SETNX k 1", "2", 0, 1},
		"an earlier expiry is stored":  {"100 1 SET k 1 NX EX 600", "1", 300_000, 1},
	} {
		for _, ttlFirst := range []bool{false, true} {
			if ttlFirst && c.expiry == 0 && c.want > 0 {
				continue // without a TTL, nothing shows that both readings are of one hold
			}
			r := New(Config{})
			if ttlFirst {
				unread := read(950, c.stored, c.expiry)
				unread.Tokens = nil
				sample(t, r, 1, c.rows, unread)
			} else {
				sample(t, r, 1, c.rows)
			}
			r.Observe([]Reading{read(1001, c.stored, c.expiry)})
			running, _, _ := r.Holds(0).Traced("lock:k")
			l := r.Locks()[0]
			if running.Refused.Count != c.want || l.FailedAttempts != c.want || c.want == 0 && len(l.Waiters) > 0 {
				t.Errorf("%s, TTL read first %v: %d refused, %d failed, %d waiters; want %d",
					name, ttlFirst, running.Refused.Count, l.FailedAttempts, len(l.Waiters), c.want)
			}
		}
	}
}

func TestOneAttemptOnAConstantThatWasReadBeforeIsRefused(t *testing.T) {
	r := New(Config{})
	sample(t, r, 1, "100 1 SETNX k 1")
	r.Observe([]Reading{read(1001, "1", 0)})
	sample(t, r, 5, "4100 2 SETNX k 1")
	r.Observe([]Reading{read(5001, "1", 0)})
	running, _, _ := r.Holds(0).Traced("lock:k")
	if running.Refused.Count != 1 || !running.Refused.First.Equal(at(4100)) {
		t.Errorf("%+v", running.Refused)
	}
}

func TestOneReleaseHasTheGroupFollowed(t *testing.T) {
	const hold = "100 2 SETNX K1 1; 101 2 EXPIRE K1 300; 900 2 DEL K1"
	for name, c := range map[string]struct {
		prefix, rows string
		want         bool
	}{
		"SETNX and EXPIRE": {"sync:", hold, true},
		"SET with NX":      {"sync:", "100 2 SET K1 $A NX EX 300; 900 2 DEL K1", true},
		"no TTL":           {"sync:", "100 2 SETNX K1 1; 900 2 DEL K1", false},
		"no release":       {"sync:", "100 2 SET K1 1 NX EX 300", false},
		"a plain write":    {"sync:", "100 2 SET K1 1 EX 300; 900 2 DEL K1", false},
		"named like data":  {"cache:", hold, false},
		"most keys stay":   {"sync:", "10 3 SETNX K2 1; 20 3 SETNX K3 1; 30 3 SETNX K4 1; 40 3 SETNX K5 1; " + hold, false},
	} {
		log := new(holds.Log)
		sample(t, New(Config{Holds: log}), 1, strings.ReplaceAll(c.rows, " K", " "+c.prefix))
		followed, usesTTL := log.Followed(c.prefix + "9")
		if followed != c.want || usesTTL != c.want {
			t.Errorf("%s: followed %v, with a TTL %v", name, followed, usesTTL)
		}
	}
}

func TestLocksThatAreNamedLikeACacheHaveSiblingsWithoutContention(t *testing.T) {
	const acquire = "100 2 SET K-acme $A EX 3600 NX; 200 3 SET K-globex $B EX 3600 NX;"
	for release, want := range map[string]time.Duration{
		"800 2 EVALSHA r 1 K-acme $A | get K-acme | del K-acme; 900 3 EVALSHA r 1 K-globex $B | get K-globex | del K-globex": time.Hour,
		"800 2 DEL K-acme; 900 3 DEL K-globex": 0,
	} {
		log := new(holds.Log)
		sample(t, New(Config{Holds: log}), 1, strings.ReplaceAll(acquire+release, " K", " shop_cache_:push"))
		got := log.SiblingTTL("shop_cache_:push-initech")
		if got != want {
			t.Errorf("%s: %v", release, got)
		}
	}
}
