package trace

import (
	"fmt"
	"strings"
	"testing"

	"dlock/inspect/dialect"
)

// incidents replays a whole capture in which K is a key, and classifies keys as dlock who does.
func incidents(t *testing.T, key, rows string) (summary string, all []Finding) {
	t.Helper()
	r := New(Config{Libraries: new(dialect.Libraries)})
	rows = strings.ReplaceAll("0 9 DEL K;"+rows+"; 60000 9 PING", " K", " "+key)
	if _, err := r.ReadCapture(strings.NewReader("OK\n" + capture(rows))); err != nil {
		t.Fatal(err)
	}
	checkInvariants(t, r)
	return summarized(r)
}

// summarized lists a replay's findings, each with its count and the client that it blames.
func summarized(r *Replay) (summary string, all []Finding) {
	all, _ = r.Findings()
	var parts []string
	for _, f := range all {
		blamed := "-"
		if len(f.Clients) > 0 {
			blamed = strings.NewReplacer("10.0.0.", "", ":5000", ":").Replace(f.Clients[0])
		}
		parts = append(parts, fmt.Sprintf("%s %s ×%d by %s", f.ID, grades[f.Confidence], f.Count, strings.TrimSuffix(blamed, ":")))
	}
	return strings.Join(parts, ", "), all
}

func row(ms int, client, command string) string { return fmt.Sprintf("%d %s %s;", ms, client, command) }

const (
	singletonKey = "SINGLETONLOCK_0f8fad5bd9cb469fa16570867728950e"
	sidekiqKey   = "uniquejobs:0f8fad5bd9cb469fa16570867728950e:LOCKED"
	shedLockKey  = "job-lock:default:reports"
)

// queueTask is the acquisition of celery-singleton, by the producer 3.
func queueTask(ms int) string {
	return row(ms, "3", fmt.Sprintf("SET K 8743c9c0-0795-4907-87fd-6c719a6b%04x NX PX 1000", ms))
}

func jobID(n int) string { return fmt.Sprintf("03785dfbc13e3e8169a12c6%d", n) }

func queueJob(ms, n int) string {
	return row(ms, "3", strings.ReplaceAll("EVALSHA l 1 K J 1000 1 | HEXISTS K J | HSET K J 1700000000.5 | PEXPIRE K 1000", " J", " "+jobID(n)))
}

func checkJob(ms int, worker string, n int) string { return row(ms, worker, "HEXISTS K "+jobID(n)) }

func unlockJob(ms int, worker string, n int) string {
	return row(ms, worker, strings.ReplaceAll("EVALSHA u 1 K J 1000 1 | HEXISTS K J | HDEL K J | UNLINK K", " J", " "+jobID(n)))
}

func TestAJobOverrunsAndNotItsProducer(t *testing.T) {
	task := queueTask(100) + "400 1 DEL K;"
	job := queueJob(100, 0) + checkJob(110, "1", 0) + unlockJob(400, "1", 0)
	for _, c := range []struct{ name, key, rows, want string }{
		{"tasks", singletonKey, task + queueTask(500) + queueTask(600) + "800 2 DEL K", ""},
		{"a task is unlocked twice", singletonKey, task + "700 2 DEL K", ""},
		{"a double run", singletonKey, task + queueTask(500) + queueTask(1600) + "1900 1 DEL K; 2200 2 DEL K", "overrun likely ×1 by 1"},
		{"whose DEL commands remove further locks", singletonKey,
			task + queueTask(500) + queueTask(1600) + "1900 1 DEL K;" + queueTask(2000) + "2200 2 DEL K; 2400 1 DEL K", "overrun likely ×1 by 1"},
		{"a late task without a second", singletonKey, task + queueTask(500) + "1900 2 DEL K", "overrun likely ×1 by 2"},
		{"a crash", singletonKey, queueTask(500) + queueTask(1600) + "1900 1 DEL K", "overrun suspected ×1 by -"},
		{"a task that needs most of the TTL", singletonKey, queueTask(500) + "1400 1 DEL K", "near-ttl confirmed ×1 by 1"},

		{"jobs", sidekiqKey, job + queueJob(500, 1) + checkJob(510, "2", 1) + unlockJob(700, "2", 1) + checkJob(900, "2", 1), ""},
		{"a worker finds its lock gone", sidekiqKey,
			job + queueJob(500, 1) + checkJob(510, "2", 1) + queueJob(1600, 2) + checkJob(1900, "2", 1), "overrun likely ×1 by 2"},
		{"a worker crashes", sidekiqKey, job + queueJob(500, 1) + checkJob(510, "2", 1) + queueJob(1600, 2), "overrun suspected ×1 by 2"},
		{"a lock that is meant to expire, among others", sidekiqKey,
			strings.ReplaceAll(job, " K", " uniquejobs:"+strings.Repeat("5d02c1f0", 4)+":LOCKED") +
				queueJob(500, 1) + queueJob(1600, 2) + checkJob(1700, "2", 1), ""},
	} {
		got, all := incidents(t, c.key, c.rows)
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		for _, f := range all {
			if strings.Contains(fmt.Sprint(f.Summary, f.Clients), "10.0.0.3") {
				t.Errorf("%s: the producer is blamed: %+v", c.name, f)
			}
		}
	}
}

func TestTheFirstJobsProducerDoesNotWait(t *testing.T) {
	r := New(Config{Libraries: new(dialect.Libraries)})
	sample(t, r, 1, strings.ReplaceAll(queueTask(100)+"400 1 DEL K;"+queueTask(600)+"900 2 DEL K", " K", " "+singletonKey))
	if all := r.Locks(); len(all) != 1 || all[0].Wait.N != 0 || all[0].FailedAttempts != 0 {
		t.Errorf("%+v", all)
	}
}

func redissonLock(ms int, client, thread string, ttl int) string {
	return row(ms, client, fmt.Sprintf("EVALSHA a 1 K %[2]d %[1]s | exists K | hincrby K %[1]s 1 | pexpire K %[2]d", thread, ttl))
}

func redissonUnlock(ms int, client, thread string) string {
	return row(ms, client, fmt.Sprintf("EVALSHA u 1 K 0 1000 %[1]s | hexists K %[1]s | hincrby K %[1]s -1 | del K", thread))
}

func shedLock(ms int, client string) string {
	return row(ms, client, fmt.Sprintf("SET K ADDED:2023-11-14T22:13:%02d.%03dZ@app NX PX 1000", ms/1000, ms%1000))
}

func TestTheFirstRemovalIsNamed(t *testing.T) {
	const forceUnlock = "EVALSHA f 1 K | del K"
	redisson := func(a, b, intruder string) string {
		return redissonLock(10, a, thread1, 1000) + redissonUnlock(50, a, thread1) +
			redissonLock(100, a, thread1, 1000) + row(200, intruder, forceUnlock) + redissonLock(300, b, thread2, 1000)
	}
	shed := func(a, b, intruder string) string {
		return shedLock(100, a) + row(200, intruder, "DEL K") + shedLock(300, b) + row(500, a, "DEL K") + row(700, b, "DEL K")
	}
	script := "10 1 SET K $C NX PX 1000; 20 1 EVALSHA r 1 K $C | get K | del K; 100 1 SET K $A NX PX 1000;"
	for _, c := range []struct{ name, key, rows, want string }{
		{"forceUnlock, and a check", "reportsLock", redisson("1", "2", "3") + "500 1:2 HEXISTS K $1", "foreign-release confirmed ×1 by 3"},
		{"and the next holder's check", "reportsLock", redisson("1", "2", "3") + "500 2 HEXISTS K $2", ""},
		{"behind one address", "reportsLock", redisson("1", "1:2", "1:3") + "500 1:4 HEXISTS K $1", "foreign-release likely ×1 by 1:3"},
		{"and the unlock fails", "reportsLock", redisson("1", "1:2", "1:3") + "500 1:4 HEXISTS K $1; 501 1 EVALSHA u 1 K 0 1000 $1 | hexists K $1",
			"foreign-release confirmed ×1 by 1:3"},
		{"a holder that always uses forceUnlock", "reportsLock",
			redissonLock(100, "1", thread1, 1000) + row(200, "1:2", forceUnlock) + "500 1 HEXISTS K $1", ""},
		{"ShedLock", shedLockKey, shed("1", "2", "3"), "foreign-release likely ×1 by 3"},
		{"ShedLock behind one address", shedLockKey, shed("1", "1:2", "1:3"), "foreign-release likely ×1 by 1:3"},
		{"threads that swap connections", shedLockKey, shedLock(100, "1") + "200 1:2 DEL K;" + shedLock(300, "1:2") + "500 1 DEL K", ""},
		{"a failed release behind one address", "lock:k", script + "200 1:3 DEL K; 500 1 EVALSHA r 1 K $A | get K", "foreign-release confirmed ×1 by 1:3"},
		{"a holder that releases twice", "lock:k", script + "200 1:3 DEL K; 205 1 EVALSHA r 1 K $A | get K", ""},
		{"a holder that compares with GET", "lock:k",
			every(20, 10, 70, "1 SET K $C NX PX 1000", "1 DEL K") + "100 1 SET K $A NX PX 1000; 200 3 DEL K; 500 1 GET K", "foreign-release likely ×1 by 3"},
	} {
		if got, _ := incidents(t, c.key, c.rows); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestARefusedAttemptIsNoRelease(t *testing.T) {
	const attempt = "EVAL call('get')call('del')call('set') 2 K progress "
	const acquires = "100 1 " + attempt + "$A | get K | set K $A"
	for name, rows := range map[string]string{
		"the holder was not seen":       "10 9 RESTORE K 0 x;" + every(2000, 1000, 9000, "2 "+attempt+"a1b2c3d4-# | get K"),
		"it was seen":                   acquires + ";" + every(2000, 1000, 9000, "2 "+attempt+"a1b2c3d4-# | get K"),
		"it tries again":                acquires + " PX 9000; 500 1 " + attempt + "$A | get K",
		"a cleanup on a lock of no TTL": "100 1 SETNX K $A; 500 2 EVAL call('del') 1 K $B | get K",
	} {
		if got, _ := incidents(t, "lock:k", rows); got != "" {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestAnIncidentCountsOnce(t *testing.T) {
	const expires = "200 " + holdsA + "1300 " + holdsB
	retries := func(from int) string { return every(200, from, from+2000, strings.TrimSuffix(failsA, ";")) }
	cascade := ""
	for ms := 1600; ms < 4000; ms += 600 {
		cascade += row(ms, "1", fmt.Sprintf("SET k a1b2c3d4-%d NX PX 1000", ms)) + row(ms+200, "2", "DEL k") +
			row(ms+300, "2", fmt.Sprintf("SET k e5f6a7b8-%d NX PX 1000", ms)) + row(ms+500, "1", "DEL k")
	}
	for _, c := range []struct{ name, rows, want string }{
		{"a release is retried", expires + "1500 " + failsA + "1600 " + releasesB + retries(1700), "overrun confirmed ×1 by 1"},
		{"of a hold that was not seen", retries(300), "overrun suspected ×1 by 1"},
		{"renewals fail", expires + every(100, 1400, 2000, "1 EVAL call('pexpire') 1 k $A 1000 | get k") + "2050 " + releasesB + "2100 " + failsA,
			"overrun confirmed ×1 by 1"},
		{"the input has it twice", expires + "1500 " + failsA + "1550 " + releasesB + "0 9 DEL k;" + expires + "1500 " + failsA, "overrun confirmed ×1 by 1"},
		{"each DEL removes the next lock", expires + "1500 1 DEL k;" + cascade, "overrun confirmed ×1 by 1, foreign-release confirmed ×1 by 1"},
		{"a former holder keeps renewing", expires + every(200, 1400, 2000, "1 PEXPIRE k 1000"),
			"overrun confirmed ×1 by 1, foreign-renewal confirmed ×1 by 1"},
		{"two hosts keep renewing", "200 " + holdsA + every(300, 300, 3000, "1 PEXPIRE k 1000", "2 PEXPIRE k 1000"), "foreign-renewal likely ×1 by 1"},
		{"two overruns", expires + "1500 " + failsA + "2400 3 SET k $C NX PX 1000; 2500 2 EVAL call('del') 1 k $B | get k", "overrun confirmed ×2 by 1"},
	} {
		if got, _ := incidents(t, "lock:k", c.rows); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAFixFitsTheCauseAndTheLibrary(t *testing.T) {
	const (
		unlockFails = "1 EVALSHA u 1 K 0 1000 $1 | hexists K $1"
		renews      = "700 1 EVALSHA e 1 K 1000 $1 | hexists K $1 | pexpire K 1000;"
		bullToken   = " 8743c9c0-0795-4907-87fd-6c719a6b4586:0"
	)
	ownWait := "200 " + holdsA + every(50, 210, 1160, "1 SET k $C NX PX 1000") + "1210 1 SET k $C NX PX 1000; 1300 1 EVALSHA r 1 k $C | get k | del k;"
	for _, c := range []struct{ name, key, rows, id, want, unwanted string }{
		{"a leaseTime", "reportsLock", redissonLock(200, "1", thread1, 1000) + "1500 " + unlockFails, IDOverrun, "leaseTime (redisson) to 4s", "pause"},
		{"and a check", "reportsLock", redissonLock(200, "1", thread1, 1000) + "1500 1 HEXISTS K $1", IDOverrun, "omit leaseTime", "pause"},
		{"a paused watchdog", "reportsLock", redissonLock(200, "1", thread1, 1000) + renews + "2500 " + unlockFails,
			IDOverrun, "lockWatchdogTimeout", "leaseTime"},
		{"before its first renewal", "reportsLock", redissonLock(200, "1", thread1, 30000) + "40000 " + unlockFails,
			IDOverrun, "lockWatchdogTimeout", "leaseTime"},
		{"BullMQ", "bull:q:1:lock", "200 1 EVALSHA m 0" + bullToken + " | SET K" + bullToken + " PX 1000; 1500 1 EVALSHA e 1 K" + bullToken + " 1000 | GET K",
			IDOverrun, "lockDuration", "renew the lock"},
		{"a watchdog of no library", "lock:k", "200 " + holdsA + "700 1 EVALSHA e 1 k $A 1000 | get k | pexpire k 1000; 2500 " + failsA,
			IDOverrun, "renewals stopped", "renew the lock"},
		{"a guess of the library", "lock:k", "200 " + holdsA + "1500 " + failsA, IDOverrun, "the TTL to 4s", "redsync"},
		{"that its script confirms", "lock:k", "200 " + holdsA + "1500 1 EVALSHA e950836ed1e694540c503ef9972b8de518044d3b 1 k $A | get k",
			IDOverrun, "WithExpiry (redsync)", "the TTL"},
		{"ShedLock", shedLockKey, shedLock(200, "1") + shedLock(1300, "2") + "1500 1 DEL K", IDOverrun, "lockAtMostFor", "renew"},
		{"and its DEL", shedLockKey, shedLock(200, "1") + shedLock(1300, "2") + "1500 1 DEL K", "foreign-release", "lockAtMostFor", "script"},
		{"a task", singletonKey, queueTask(500) + "1900 2 DEL K", IDOverrun, "lock_expiry", "renew"},
		{"forceUnlock", "reportsLock", redissonLock(100, "1", thread1, 1000) + "200 3 DEL K; 500 " + unlockFails, "foreign-release", "forceUnlock()", "token"},
		{"a wait for its own lock", "lock:k", ownWait + "1301 " + failsA, IDOverrun, "Do not acquire the lock again", "raise"},
	} {
		_, all := incidents(t, c.key, c.rows)
		fix := ""
		for _, f := range all {
			if f.ID == c.id {
				fix = f.Fix
			}
		}
		if !strings.Contains(fix, c.want) || strings.Contains(strings.ToLower(fix), strings.ToLower(c.unwanted)) {
			t.Errorf("%s: %q, want %q and not %q", c.name, fix, c.want, c.unwanted)
		}
	}
}
