package cli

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

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/text"
)

// clientSite is a server whose clients repeat their commands until the test ends.
type clientSite struct {
	*testing.T
	server  *lab.Node
	admin   *redis.Client
	clients sync.WaitGroup
	// evidence is what why awaits besides a scan and a trace.
	evidence []awaited
}

func newClientSite(t *testing.T) *clientSite {
	t.Parallel()
	in := &clientSite{T: t, server: labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0]}
	in.admin = labtest.Client(t, in.server)
	return in
}

// repeat runs a client with a connection of its own.
func (in *clientSite) repeat(interval time.Duration, act func(ctx context.Context, c *redis.Conn)) {
	conn := labtest.Client(in.T, in.server).Conn()
	act(in.Context(), conn)
	in.Cleanup(in.clients.Wait)
	in.clients.Go(func() {
		for tick := time.Tick(interval); in.Context().Err() == nil; <-tick {
			act(in.Context(), conn)
		}
	})
}

// abandon leaves a lock of an hour that was acquired 20 minutes ago, and some clients that poll for it.
func (in *clientSite) abandon(key string, pollers int) (token string) {
	token = uuid.NewString()
	in.admin.Set(in.Context(), key, token, 40*time.Minute)
	for range pollers {
		in.poll(key)
	}
	return token
}

// poll runs a client that keeps trying to acquire a lock for an hour.
func (in *clientSite) poll(key string) {
	own := uuid.NewString()
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, key, own, time.Hour) })
}

// holdAndWait runs a client that holds one lock and polls for another, with a job's ID as its value.
func (in *clientSite) holdAndWait(job, held, wanted string) {
	first := true
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		if first {
			first = false
			c.Set(ctx, held, job, 40*time.Minute)
			return
		}
		c.SetNX(ctx, wanted, job, time.Hour)
	})
}

func (in *clientSite) run(args ...string) ending { return in.runAwaiting(args) }

func (in *clientSite) runAwaiting(args []string, evidence ...awaited) ending {
	args = append(args, "--node", in.server.URL(), "--timeout", "10s")
	return runAwaiting(in.T, nil, args, evidence...)
}

// why runs the command until it has the site's evidence. Its answer must have a phrase.
func (in *clientSite) why(phrase string, args ...string) ending {
	in.Helper()
	evidence := append([]awaited{scanFinished, tracedIfPossible}, in.evidence...)
	e := in.runAwaiting(append([]string{"why"}, args...), evidence...)
	if !strings.Contains(e.out, phrase) {
		in.Fatalf("%q is missing from:\n%s%s", phrase, e.out, e.err)
	}
	return e
}

// The wording, the order and the stopping rule are tested from constructed assessments, in packages diagnosis and whycmd.
// The tests here check that real clients lead to those assessments.

func TestWhyNamesADeadHolderAndItsCommandReleasesIt(t *testing.T) {
	in := newClientSite(t)
	const key = "billing:run 7" // no lock word, and a space
	token := in.abandon(key, 3)
	in.evidence = []awaited{attemptsTraced(60, key)}
	all := in.why("may be abandoned. It blocks 3 clients.")
	wantCode(t, all, exit.Trouble)
	wantOnEitherStream(t, all, "for about 20m", "(from its TTL); not renewed", "attempts refused", "dlock why 'billing:run 7' --node ", "!dlock release")

	one := in.why("may be abandoned. It blocks 3 clients.", key)
	wantCode(t, one, exit.Trouble)
	wantOnEitherStream(t, one, "daily key", "dlock release 'billing:run 7' --token entry:", "!"+token)
	lines := 0
	for line := range strings.Lines(one.out) {
		lines += max(1, len(text.Wrap(text.Clean(strings.TrimSuffix(line, "\n")), 80)))
	}
	if lines > 23 {
		t.Errorf("%d lines:\n%s", lines, one.out)
	}
	printed := regexp.MustCompile(`--token (\S+) --hold (\S+)`).FindStringSubmatch(one.out)
	wantCode(t, in.run("release", key, "--token", printed[1], "--hold", printed[2], "--yes", "--audit", "none"), exit.OK)
}

// One run has all that takes many seconds to show.
func TestWhyTellsProblemsFromSuspectsAndData(t *testing.T) {
	in := newClientSite(t)
	in.admin.Set(t.Context(), "lock:user", "job-4712", time.Hour) // the first client must not get it
	in.holdAndWait("job-4711", "lock:cart", "lock:user")
	in.holdAndWait("job-4712", "lock:user", "lock:cart")

	in.abandon("lock:stock", 0)
	in.holdAndWait(uuid.NewString(), "lock:order", "lock:stock")
	in.poll("lock:order")

	const scheduled = `App\Billing:close[eu]`
	in.abandon(scheduled, 0)
	// After a stall, a run is due just when the trace has a gap. So each waits for a sample.
	lastRun := time.Now()
	monitor := regexp.MustCompile(`flags=\w*O`)
	in.repeat(250*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		if time.Since(lastRun) < 5*time.Second || !monitor.MatchString(c.ClientList(ctx).Val()) {
			return
		}
		lastRun = time.Now()
		once := redis.NewClient(in.admin.Options())
		defer func() { _ = once.Close() }()
		once.SetNX(ctx, scheduled, uuid.NewString(), time.Hour)
	})

	leader := uuid.NewString()
	in.admin.Set(t.Context(), "lock:leader", leader, 30*time.Second)
	in.repeat(time.Second, func(ctx context.Context, c *redis.Conn) {
		c.Eval(ctx, "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],30000) end return 0", []string{"lock:leader"}, leader)
	})
	in.repeat(200*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		c.SetNX(ctx, "lock:leader", uuid.NewString(), 30*time.Second)
	})

	in.admin.Set(t.Context(), "shop.invoices", 1, 40*time.Minute)
	in.repeat(2*time.Second, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, "shop.invoices", 1, time.Hour) })

	idempotent := "idempotency:" + uuid.NewString()
	in.abandon(idempotent, 1)
	in.admin.Set(t.Context(), "config:site-id", uuid.NewString(), 0)
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, "config:site-id", uuid.NewString(), 0) })

	var runs sync.WaitGroup
	defer runs.Wait()
	runs.Go(func() {
		for _, key := range []string{idempotent, "config:site-id"} {
			e := in.runAwaiting([]string{"why", key, "--for", "4s"}, scanFinished, tracedIfPossible, commandRepeated)
			if e.code != exit.OK || !strings.Contains(e.out, "It is named like data, which must not be deleted.") {
				t.Errorf("data that is set once: exit code %d\n%s%s", e.code, e.out, e.err)
			}
		}
	})
	const want = `problems App\Billing:close[eu] lock:cart lock:stock; suspects lock:leader lock:order lock:user shop.invoices`
	in.evidence = []awaited{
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
	e := in.why("verdicts", "-o", "json")
	got := listedByWhy(t, e)
	if got != want {
		t.Fatalf("%s in:\n%s", got, e.out)
	}
	wantCode(t, e, exit.Trouble)
	wantOnEitherStream(t, e, "lock:cart is probably in a deadlock.", "Its holder waits for lock:user", `"id": "unrenewed"`,
		"lock:leader is held by a leader or a long job, renewed every", "lock:order is held by a client that waits for another lock", "!dlock release")
}

// listedByWhy checks an answer against its schema, and returns its keys.
func listedByWhy(t *testing.T, e ending) string {
	t.Helper()
	var doc any
	var answer struct{ Verdicts, Suspects []struct{ Key string } }
	if err := cmp.Or(json.Unmarshal([]byte(e.out), &doc), json.Unmarshal([]byte(e.out), &answer)); err != nil {
		t.Fatal(err, e.err)
	}
	s := namedSchema(t, "why")
	faults := s.check(s, "$", doc)
	if len(faults) > 0 {
		t.Errorf("%q in:\n%s", faults, e.out)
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
	in := newClientSite(t)
	const password = "hunter2-secret"
	ctx := t.Context()
	in.admin.Set(ctx, "lock:invoices", 1, time.Hour) // a shared integer has no idle time of its own
	in.admin.Set(ctx, "billing:lock:42", uuid.NewString(), time.Hour)
	in.admin.Set(ctx, "mail_lock", uuid.NewString(), time.Hour)
	in.admin.Move(ctx, "mail_lock", 5)
	if err := in.admin.Do(ctx, "acl", "setuser", "oncall", "on", ">"+password, "~lock:*", "~mail_lock", "&*", "+@all", "-monitor").Err(); err != nil {
		t.Fatal(err)
	}
	why := func(args ...string) ending {
		url := strings.Replace(in.server.URL(), "://", "://oncall:"+password+"@", 1)
		args = append([]string{"why", "--node", url, "--timeout", "10s", "--for", "1s"}, args...)
		return runAwaiting(t, nil, args, scanFinished, tracedIfPossible, otherDatabaseCounted)
	}
	e := why()
	wantOnEitherStream(t, e, "database 5 (about 1 lock)", "not allowed to run")
	wantCode(t, e, exit.Incomplete)
	options := fmt.Sprintf(" --node %s --timeout 10s --user oncall --askpass", in.server.URL())
	wantOnEitherStream(t, e, "no way to see waiting clients", "which need MONITOR", "dlock doctor --acl who",
		"1 key that is named like a lock, which the ACL denies",
		"lock:invoices", "!dlock why lock:invoices", "dlock why --db 5"+options, "!"+password, "!No problem")

	e = why("mail_lock")
	wantCode(t, e, exit.Incomplete)
	wantOnEitherStream(t, e, "dlock why mail_lock --db 5"+options)

	in.admin.Set(ctx, "lock:report", uuid.NewString(), 0)
	in.admin.Do(ctx, "restore", "lock:report", 0, in.admin.Dump(ctx, "lock:report").Val(), "replace", "idletime", 3600)
	e = why("lock:report")
	wantCode(t, e, exit.Trouble)
	wantOnEitherStream(t, e, "lock:report has no TTL", "dlock release lock:report", options, "!"+password)
}

func TestAllCommandsFindLocksUnderOtherNames(t *testing.T) {
	in := newClientSite(t)
	in.admin.Set(t.Context(), "app:1:report-lock", uuid.NewString(), 0)
	in.admin.Set(t.Context(), "session:"+uuid.NewString(), uuid.NewString(), time.Hour)
	wantOnEitherStream(t, in.run("doctor", "--watch", "0"), "app:1:report-lock", "and 1 lock;", "!session:")
	wantOnEitherStream(t, in.run("ls"), "about 1 more lock with other key names")

	polled := in.runAwaiting([]string{"who", "--for", "1s", "--no-monitor"}, keyPolled("app:1:report-lock"))
	if !regexp.MustCompile(`Polled \S+ \S*app:`).MatchString(polled.out) {
		t.Errorf("who does not say that it has polled the lock:\n%s", polled.out)
	}

	var watched transcript
	t.Cleanup(in.clients.Wait)
	in.clients.Go(func() {
		args := []string{"watch", "--node", in.server.URL(), "--timeout", "10s"}
		Main(t.Context(), args, nil, strings.NewReader(""), io.Discard, &watched)
	})
	labtest.Eventually(t, "watch says what it does not cover", func() bool {
		return strings.Contains(watched.String(), "not covered: about 1 more lock")
	})
}

func TestDoctorSaysWhatItSearchedAndNamesWhy(t *testing.T) {
	in := newClientSite(t)
	in.abandon("shop.invoices", 0) // only the attempts of clients could show that this is a lock
	wantOnEitherStream(t, in.run("doctor"), "and 0 locks", "scanned lock:*; searched the other keys for locks", "run dlock why")
	in.abandon("lock:report", 0)
	wantOnEitherStream(t, in.run("doctor", "--watch", "0"), "and 1 lock", "!searched the other keys", "run dlock why")
}

func TestAnExistingKeyIsNotTakenForAGlob(t *testing.T) {
	in := newClientSite(t)
	const key, matching, note = "lock:a[1]*", "lock:a1x", "is the name of a key"
	in.abandon(matching, 0)
	wantOnEitherStream(t, in.run("why", key, "--for", "1s"), "on 1 lock", "!"+note)
	in.abandon(key, 0)
	wantOnEitherStream(t, in.run("why", key, "--for", "1s"), key+" is held", note, "--match '"+key+"'", "!"+matching)
	wantOnEitherStream(t, in.run("why", "--match", key, "--for", "1s"), "on 1 lock", "!"+note)
	wantOnEitherStream(t, in.run("who", key, "--for", "1s", "--no-monitor", "-o", "json"), `"key": "`+key+`"`, note, "!"+matching)
}

func TestWhoReportsAStuckLockAsAHighFinding(t *testing.T) {
	in := newClientSite(t)
	in.abandon("mutex:export", 1)
	args := []string{"who", "--for", "4s", "--force", "--fail-on", "high"}
	e := in.runAwaiting(args, attemptsTraced(30, "mutex:export"), waitersConfirmed("mutex:export"), demandPolled("mutex:export"))
	wantCode(t, e, exit.Trouble)
	wantOnEitherStream(t, e, "blocking mutex:export (high, suspected", "attempts refused during this hold", "!No lock bug")
}
