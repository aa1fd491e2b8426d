package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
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
		own := uuid.NewString()
		in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, key, own, time.Hour) })
	}
	return token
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

func (in *clientSite) run(args ...string) ending {
	var out, errs strings.Builder
	args = append(args, "--node", in.server.URL(), "--timeout", "10s")
	code := Main(in.Context(), args, nil, strings.NewReader(""), &out, &errs)
	return ending{code: code, out: out.String(), err: errs.String()}
}

// why repeats the command until its answer has a phrase, since a busy machine may not let it sample.
func (in *clientSite) why(phrase string, args ...string) (e ending) {
	in.Helper()
	for range 4 {
		e = in.run(append([]string{"why"}, args...)...)
		if strings.Contains(e.out, phrase) {
			return e
		}
	}
	in.Fatalf("%q is missing from:\n%s%s", phrase, e.out, e.err)
	return e
}

func TestWhyNamesADeadHolderAndItsCommandReleasesIt(t *testing.T) {
	in := newClientSite(t)
	const key = "billing:run 7" // no lock word, and a space
	token := in.abandon(key, 3)
	e := in.why("may be abandoned. It blocks 3 clients.")
	wantCode(t, e, exit.Trouble)
	wantOnEitherStream(t, e, "for about 20m", "(from its TTL); not renewed", "attempts refused",
		"daily key", "dlock release 'billing:run 7' --token "+token+" --node ")

	asJSON := in.why(`"id": "unrenewed"`, key, "-o", "json")
	wantCode(t, asJSON, exit.Trouble)
	var doc any
	if err := json.Unmarshal([]byte(asJSON.out), &doc); err != nil {
		t.Fatal(err)
	}
	s := namedSchema(t, "why")
	if faults := s.check(s, "$", doc); len(faults) > 0 {
		t.Errorf("%q in:\n%s", faults, asJSON.out)
	}
	wantCode(t, in.run("release", key, "--token", token, "--audit", "none"), exit.OK)
}

func TestWhyFitsASmallTerminal(t *testing.T) {
	in := newClientSite(t)
	in.abandon("lock:invoices", 3)
	lines := 0
	for line := range strings.Lines(in.why("It blocks 3 clients.", "lock:invoices").out) {
		lines += max(1, len(text.Wrap(text.Clean(strings.TrimSuffix(line, "\n")), 68)))
	}
	if lines > 22 {
		t.Errorf("%d lines", lines)
	}
}

func TestWhyNamesTheRootOfAChain(t *testing.T) {
	in := newClientSite(t)
	token := in.abandon("lock:stock", 0)
	in.holdAndWait(uuid.NewString(), "lock:order", "lock:stock")
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, "lock:order", uuid.NewString(), time.Hour) })
	e := in.why("lock:order is held by a client that waits for another lock", "lock:order")
	wantOnEitherStream(t, e, "lock:stock may be abandoned", "dlock release lock:stock --token "+token, "!release lock:order")
}

func TestWhyNamesADeadlockOnceAndReleasesNothing(t *testing.T) {
	in := newClientSite(t)
	in.admin.Set(t.Context(), "lock:user", "job-4712", time.Hour) // the first client must not get it
	in.holdAndWait("job-4711", "lock:cart", "lock:user")
	in.holdAndWait("job-4712", "lock:user", "lock:cart")
	e := in.why("lock:cart is probably in a deadlock.")
	wantCode(t, e, exit.Trouble)
	wantOnEitherStream(t, e, "Its holder waits for lock:user", "!dlock release", "!lock:user is")
}

func TestWhyGivesALeaderAPlainAnswer(t *testing.T) {
	in := newClientSite(t)
	token := uuid.NewString()
	in.admin.Set(t.Context(), "lock:leader", token, 30*time.Second)
	in.repeat(time.Second, func(ctx context.Context, c *redis.Conn) {
		c.Eval(ctx, "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],30000) end return 0", []string{"lock:leader"}, token)
	})
	in.repeat(200*time.Millisecond, func(ctx context.Context, c *redis.Conn) {
		c.SetNX(ctx, "lock:leader", uuid.NewString(), 30*time.Second)
	})
	e := in.why("lock:leader looks healthy: a leader or a long job, renewed every", "lock:leader")
	wantCode(t, e, exit.OK)
	wantOnEitherStream(t, e, "A hung process", "!dlock release")

	all := in.why("No problem was seen on 1 lock.", "--for", "2s")
	wantCode(t, all, exit.OK)
	wantOnEitherStream(t, all, "Not seen: ")

	typo := in.why("lock:leeder does not exist", "lock:leeder", "--for", "2s")
	wantOnEitherStream(t, typo, "Similar locks: lock:leader.", "dlock why lock:leader --node")
}

func TestWhyWorksWithoutMonitorAndShowsNoPassword(t *testing.T) {
	in := newClientSite(t)
	const password = "hunter2-secret"
	in.admin.Set(t.Context(), "report_lock", uuid.NewString(), 0)
	if err := in.admin.Do(t.Context(), "acl", "setuser", "oncall", "on", ">"+password, "~*", "&*", "+@all", "-monitor").Err(); err != nil {
		t.Fatal(err)
	}
	var out, errs strings.Builder
	url := strings.Replace(in.server.URL(), "://", "://oncall:"+password+"@", 1)
	code := Main(t.Context(), []string{"why", "--node", url, "--timeout", "10s"}, nil, strings.NewReader(""), &out, &errs)
	e := ending{code: code, out: out.String(), err: errs.String()}
	wantCode(t, e, exit.Trouble)
	wantOnEitherStream(t, e, "report_lock has no TTL", "which need MONITOR", fmt.Sprintf("--node %s --user oncall --askpass", in.server.URL()), "!"+password)
}

func TestAllCommandsFindLocksUnderOtherNames(t *testing.T) {
	in := newClientSite(t)
	in.admin.Set(t.Context(), "app:1:report-lock", uuid.NewString(), 0)
	in.admin.Set(t.Context(), "session:"+uuid.NewString(), uuid.NewString(), time.Hour)
	wantOnEitherStream(t, in.run("doctor", "--watch", "0"), "app:1:report-lock", "and 1 lock;", "!session:")
	wantOnEitherStream(t, in.run("ls"), "about 1 more lock with other key names")
	labtest.Eventually(t, "watch says what it does not cover", func() bool {
		return strings.Contains(in.run("watch", "--for", "1s").err, "not covered: about 1 more lock")
	})
	polled := regexp.MustCompile(`Polled \S+ \S*app:`)
	labtest.Eventually(t, "who polls the lock", func() bool { return polled.MatchString(in.run("who", "--for", "1s", "--no-monitor").out) })
}

func TestWhoReportsAStuckLockAsAHighFinding(t *testing.T) {
	in := newClientSite(t)
	in.abandon("mutex:export", 1)
	var e ending
	labtest.Eventually(t, "the lock is blocking", func() bool {
		e = in.run("who", "--for", "4s", "--force", "--fail-on", "high")
		return e.code == exit.Trouble
	})
	wantOnEitherStream(t, e, "blocking mutex:export (high, suspected", "attempts refused during this hold", "!No lock bug")
}

func TestWhyFindsALockThatOnlyASchedulerTries(t *testing.T) {
	in := newClientSite(t)
	const key = `App\Billing:close[eu]`
	in.abandon(key, 0)
	in.repeat(5*time.Second, func(ctx context.Context, _ *redis.Conn) {
		once := redis.NewClient(in.admin.Options())
		defer func() { _ = once.Close() }()
		once.SetNX(ctx, key, uuid.NewString(), time.Hour)
	})
	wantCode(t, in.why("may be abandoned"), exit.Trouble)
	wantCode(t, in.why("may be abandoned", key), exit.Trouble)
}

func TestWhySuggestsNoReleaseOfDataThatIsSetOnce(t *testing.T) {
	in := newClientSite(t)
	idempotent := "idempotency:" + uuid.NewString()
	in.abandon(idempotent, 1)
	in.admin.Set(t.Context(), "config:site-id", uuid.NewString(), 0)
	in.repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, "config:site-id", uuid.NewString(), 0) })
	for _, keys := range [][]string{nil, {idempotent}, {"config:site-id"}} {
		e := in.run(append([]string{"why", "--for", "4s"}, keys...)...)
		wantCode(t, e, exit.OK)
		wantOnEitherStream(t, e, "!dlock release")
	}
}
