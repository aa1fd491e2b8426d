package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

// The wording, the order and the stopping rule are tested from constructed assessments, in packages diagnosis and whycmd.
// The tests here check that real clients lead to those assessments.

func TestWhyNamesADeadHolderAndItsCommandReleasesIt(t *testing.T) {
	in := harness.NewClientSite(t)
	const key = "billing:run 7" // no lock word, and a space
	token := in.Abandon(key, 3)
	in.Evidence = []harness.Awaited{attemptsTraced(60, key)}
	all := in.Why("may be abandoned. It blocks 3 clients.")
	harness.WantCode(t, all, exit.Trouble)
	harness.WantOnEitherStream(t, all, "for about 20m", "(from its TTL); not renewed", "attempts refused",
		"dlock why 'billing:run 7' --node ", "!dlock release")

	one := in.Why("may be abandoned. It blocks 3 clients.", key)
	harness.WantCode(t, one, exit.Trouble)
	harness.WantOnEitherStream(t, one, "daily key", "dlock release 'billing:run 7' --token sha256:", "!"+token)
	lines := 0
	for line := range strings.Lines(one.Out) {
		lines += max(1, len(text.Wrap(text.Clean(strings.TrimSuffix(line, "\n")), 80)))
	}
	if lines > 23 {
		t.Errorf("%d lines:\n%s", lines, one.Out)
	}
	printed := regexp.MustCompile(`--token (\S+) --hold (\S+)`).FindStringSubmatch(one.Out)
	release := []string{"release", key, "--token", printed[1], "--hold", printed[2], "--yes", "--node", in.Server.URL()}
	harness.WantCode(t, harness.RunAwaiting(t, []string{"XDG_STATE_HOME=" + t.TempDir(), "DLOCK_TIMEOUT=10s"}, release), exit.OK)
}

// One run has all that takes many seconds to show.
func TestWhyTellsProblemsFromSuspectsAndData(t *testing.T) {
	in := harness.NewClientSite(t)
	in.Admin.Set(t.Context(), "lock:user", "job-4712", time.Hour) // the first client must not get it
	in.HoldAndWait("job-4711", "lock:cart", "lock:user")
	in.HoldAndWait("job-4712", "lock:user", "lock:cart")

	in.Abandon("lock:stock", 0)
	in.HoldAndWait(uuid.NewString(), "lock:order", "lock:stock")
	in.Poll("lock:order")

	const scheduled = `App\Billing:close[eu]`
	in.Abandon(scheduled, 0)
	// After a stall, a run is due just when the trace has a gap. So each waits for a sample.
	lastRun := time.Now()
	monitor := regexp.MustCompile(`flags=\w*O`)
	in.Repeat(250*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		if time.Since(lastRun) < 5*time.Second || !monitor.MatchString(c.ClientList(ctx).Val()) {
			return
		}
		lastRun = time.Now()
		once := redis.NewClient(in.Admin.Options())
		defer func() { _ = once.Close() }()
		once.SetNX(ctx, scheduled, uuid.NewString(), time.Hour)
	})

	leader := uuid.NewString()
	in.Admin.Set(t.Context(), "lock:leader", leader, 30*time.Second)
	in.Repeat(time.Second, func(ctx context.Context, c *redis.Conn) {
		c.Eval(ctx, "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],30000) end return 0", []string{"lock:leader"}, leader)
	})
	in.Repeat(200*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		c.SetNX(ctx, "lock:leader", uuid.NewString(), 30*time.Second)
	})

	in.Admin.Set(t.Context(), "shop.invoices", 1, 40*time.Minute)
	in.Repeat(2*time.Second, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, "shop.invoices", 1, time.Hour) })

	idempotent := "idempotency:" + uuid.NewString()
	in.Abandon(idempotent, 1)
	in.Admin.Set(t.Context(), "config:site-id", uuid.NewString(), 0)
	in.Repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, "config:site-id", uuid.NewString(), 0) })

	var runs sync.WaitGroup
	defer runs.Wait()
	runs.Go(func() {
		for _, key := range []string{idempotent, "config:site-id"} {
			e := in.RunAwaiting([]string{"why", key, "--for", "4s"}, harness.ScanFinished, harness.TracedIfPossible, commandRepeated)
			if e.Code != exit.OK || !strings.Contains(e.Out, "It is named like data, which must not be deleted.") {
				t.Errorf("data that is set once: exit code %d\n%s%s", e.Code, e.Out, e.Err)
			}
		}
	})
	const want = `problems App\Billing:close[eu] lock:cart lock:stock; suspects lock:leader lock:order lock:user shop.invoices`
	in.Evidence = []harness.Awaited{
		attemptsTraced(30, "lock:cart", "lock:user", "lock:stock", "lock:order", "lock:leader"),
		attemptsTraced(5, "shop.invoices"),
		attemptsTraced(2, scheduled),
		polledAsLock(scheduled),
		waitersConfirmed("lock:cart", "lock:user", "lock:stock", "lock:order", "lock:leader"),
		deadlockTraced,
		polledAsChained("lock:user"),
		polledAsChained("lock:order"),
		renewalsPolled(5, "lock:leader"),
	}
	e := in.Why("verdicts", "-o", "json")
	got := listedByWhy(t, e)
	if got != want {
		t.Fatalf("%s in:\n%s", got, e.Out)
	}
	harness.WantCode(t, e, exit.Trouble)
	harness.WantOnEitherStream(t, e, "lock:cart is probably in a deadlock.", "Its holder waits for lock:user", `"id": "unrenewed"`,
		"lock:leader is held by a leader or a long job, renewed every", "lock:order is held by a client that waits for another lock", "!dlock release")
}

// listedByWhy checks an answer against its schema, and returns its keys.
func listedByWhy(t *testing.T, e harness.Result) string {
	t.Helper()
	var doc any
	var answer struct{ Verdicts, Suspects []struct{ Key string } }
	if err := cmp.Or(json.Unmarshal([]byte(e.Out), &doc), json.Unmarshal([]byte(e.Out), &answer)); err != nil {
		t.Fatal(err, e.Err)
	}
	s := harness.NamedSchema(t, "why")
	faults := s.Check(s, "$", doc)
	if len(faults) > 0 {
		t.Errorf("%q in:\n%s", faults, e.Out)
	}
	sorted := func(list []struct{ Key string }) string {
		var keys []string
		for _, v := range list {
			keys = append(keys, v.Key)
		}
		slices.Sort(keys)
		return strings.Join(keys, " ")
	}
	return "problems " + sorted(answer.Verdicts) + "; suspects " + sorted(answer.Suspects)
}

func TestWhySaysWhatItsUserCannotSeeAndShowsNoPassword(t *testing.T) {
	in := harness.NewClientSite(t)
	const password = "hunter2-secret"
	ctx := t.Context()
	in.Admin.Set(ctx, "lock:invoices", 1, time.Hour) // a shared integer has no idle time of its own
	in.Admin.Set(ctx, "billing:lock:42", uuid.NewString(), time.Hour)
	in.Admin.Set(ctx, "mail_lock", uuid.NewString(), time.Hour)
	in.Admin.Move(ctx, "mail_lock", 5)
	if err := in.Admin.Do(ctx, "acl", "setuser", "oncall", "on", ">"+password, "~lock:*", "~mail_lock", "&*", "+@all", "-monitor").Err(); err != nil {
		t.Fatal(err)
	}
	why := func(args ...string) harness.Result {
		url := strings.Replace(in.Server.URL(), "://", "://oncall:"+password+"@", 1)
		args = append([]string{"why", "--node", url, "--timeout", "10s", "--for", "1s"}, args...)
		return harness.RunAwaiting(t, nil, args, harness.ScanFinished, harness.TracedIfPossible, otherDatabaseCounted)
	}
	e := why()
	harness.WantOnEitherStream(t, e, "database 5 (about 1 lock)", "not allowed to run")
	harness.WantCode(t, e, exit.Incomplete)
	options := fmt.Sprintf(" --node %s --timeout 10s --user oncall --askpass", in.Server.URL())
	harness.WantOnEitherStream(t, e, "no way to see waiting clients", "which need MONITOR", "dlock doctor --acl who",
		"1 key that is named like a lock, which the ACL denies",
		"lock:invoices", "!dlock why lock:invoices", "dlock why --db 5"+options, "!"+password, "!No problem")

	e = why("mail_lock")
	harness.WantCode(t, e, exit.Incomplete)
	harness.WantOnEitherStream(t, e, "dlock why mail_lock --db 5"+options)

	in.Admin.Set(ctx, "lock:report", uuid.NewString(), 0)
	in.Admin.Do(ctx, "restore", "lock:report", 0, in.Admin.Dump(ctx, "lock:report").Val(), "replace", "idletime", 3600)
	e = why("lock:report")
	harness.WantCode(t, e, exit.Trouble)
	harness.WantOnEitherStream(t, e, "lock:report has no TTL", "dlock release lock:report", options, "!"+password)
}

func TestAllCommandsFindLocksUnderOtherNames(t *testing.T) {
	in := harness.NewClientSite(t)
	in.Admin.Set(t.Context(), "app:1:report-lock", uuid.NewString(), 0)
	in.Admin.Set(t.Context(), "session:"+uuid.NewString(), uuid.NewString(), time.Hour)
	harness.WantOnEitherStream(t, in.Run("doctor", "--watch", "0"), "app:1:report-lock", "and 1 lock;", "!session:")
	harness.WantOnEitherStream(t, in.Run("ls"), "app:1:report-lock", "!session:")

	polled := in.RunAwaiting([]string{"who", "--for", "1s", "--no-monitor"}, harness.KeyPolled("app:1:report-lock"))
	if !regexp.MustCompile(`Polled \S+ \S*app:`).MatchString(polled.Out) {
		t.Errorf("who does not say that it has polled the lock:\n%s", polled.Out)
	}

	var watched harness.Transcript
	t.Cleanup(in.Clients.Wait)
	in.Clients.Go(func() {
		args := []string{"watch", "--prefix", "lock:", "--node", in.Server.URL(), "--timeout", "10s"}
		cli.Main(t.Context(), args, nil, strings.NewReader(""), io.Discard, &watched)
	})
	labtest.Eventually(t, "watch says what it does not cover", func() bool {
		return strings.Contains(watched.String(), "not covered: about 1 more lock")
	})
}

func TestDoctorSaysWhatItSearchedAndNamesWhy(t *testing.T) {
	in := harness.NewClientSite(t)
	in.Abandon("shop.invoices", 0) // only the attempts of clients could show that this is a lock
	harness.WantOnEitherStream(t, in.Run("doctor"), "and 0 locks", "scanned lock:*; also checked the other keys that are named like locks", "run dlock why")
	in.Abandon("lock:report", 0)
	harness.WantOnEitherStream(t, in.Run("doctor", "--watch", "0"), "and 1 lock", "also checked the other keys", "run dlock why")
}

func TestAnExistingKeyIsNotTakenForAGlob(t *testing.T) {
	in := harness.NewClientSite(t)
	const key, matching, note = "lock:a[1]*", "lock:a1x", "is the name of a key"
	in.Abandon(matching, 0)
	harness.WantOnEitherStream(t, in.Run("why", key, "--for", "1s"), "on 1 lock", "!"+note)
	in.Abandon(key, 0)
	harness.WantOnEitherStream(t, in.Run("why", key, "--for", "1s"), key+" is held", note, "--match '"+key+"'", "!"+matching)
	harness.WantOnEitherStream(t, in.Run("why", "--match", key, "--for", "1s"), "on 1 lock", "!"+note)
	harness.WantOnEitherStream(t, in.Run("who", key, "--for", "1s", "--no-monitor", "-o", "json"), `"key": "`+key+`"`, note, "!"+matching)
}

func TestWhoReportsAStuckLockAsAHighFinding(t *testing.T) {
	in := harness.NewClientSite(t)
	in.Abandon("mutex:export", 1)
	args := []string{"who", "--for", "4s", "--force", "--fail-on", "high"}
	e := in.RunAwaiting(args, attemptsTraced(30, "mutex:export"), waitersConfirmed("mutex:export"), demandPolled("mutex:export"))
	harness.WantCode(t, e, exit.Trouble)
	harness.WantOnEitherStream(t, e, "blocking mutex:export (high, suspected", "attempts refused during this hold", "!No lock bug")
}

func otherDatabaseCounted(r who.Report) bool {
	hasLocks := func(db inspect.Database) bool { return db.Locks > 0 }
	return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Target.Databases, hasLocks)
}

// demandPolled awaits a poll that knows of a client who wants the key.
func demandPolled(key string) harness.Awaited {
	return func(r who.Report) bool {
		isWanted := func(l *inspect.Lock) bool { return l.ID.Key == key && r.Polling.Last.Assess(l).Demand.Any() }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isWanted)
	}
}

// attemptsTraced awaits failed attempts on each of some keys.
func attemptsTraced(attempts int, keys ...string) harness.Awaited {
	return func(r who.Report) bool {
		return !slices.ContainsFunc(keys, func(key string) bool {
			l, _ := r.Lock(key)
			return l.FailedAttempts < attempts
		})
	}
}

func renewalsPolled(renewals int, key string) harness.Awaited {
	return func(r who.Report) bool {
		isRenewed := func(l *inspect.Lock) bool { return l.ID.Key == key && int(l.Renewals) >= renewals }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isRenewed)
	}
}

// commandRepeated awaits a client's repeated command on the key that why was given.
func commandRepeated(r who.Report) bool {
	return slices.ContainsFunc(r.Commands, func(c trace.CommandCount) bool { return c.Count >= 10 })
}

// waitersConfirmed awaits a client that is known to wait, for each of some keys.
func waitersConfirmed(keys ...string) harness.Awaited {
	isCertain := func(w who.Waiter) bool { return w.Certainty == who.Certain }
	return func(r who.Report) bool {
		return !slices.ContainsFunc(keys, func(key string) bool {
			l, _ := r.Lock(key)
			return !slices.ContainsFunc(l.Waiters, isCertain)
		})
	}
}

// deadlockTraced awaits a cycle of waits that has lasted.
func deadlockTraced(r who.Report) bool {
	return slices.ContainsFunc(r.Findings, func(f trace.Finding) bool { return f.ID == "deadlock" })
}

// polledAsLock awaits the poll after a trace has shown that a key is a lock.
func polledAsLock(key string) harness.Awaited {
	return func(r who.Report) bool {
		isLock := func(l *inspect.Lock) bool { return l.ID.Key == key && l.IsCertain() }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isLock)
	}
}

// polledAsChained awaits the poll after a trace has shown that a key's holder waits for another lock.
func polledAsChained(key string) harness.Awaited {
	return func(r who.Report) bool {
		isChained := func(l *inspect.Lock) bool { return l.ID.Key == key && l.Status().Name == inspect.StatusChained }
		return r.Polling != nil && slices.ContainsFunc(r.Polling.Last.Locks, isChained)
	}
}
