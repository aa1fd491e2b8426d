package e2e

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestAKeyWithoutASignOfALockGetsNoRelease(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ key, setup, ifLock string }{
		"record":        {"order:42", "SET order:42 " + paidOrder, "run dlock release KEY."},
		"session":       {"session:1", "SET session:1 " + harness.UniqueToken + " EX 3600", "run dlock release KEY."},
		"hash":          {"limiter", "HSET limiter rate 5;EXPIRE limiter 59", "--entry NAME"},
		"list":          {"chat:7", "RPUSH chat:7 hello", "--entry NAME"},
		"long string":   {"page", "SET page " + strings.Repeat("<p>", 3000), "--entry value"},
		"binary record": {"order:7", "SET order:7 \x08\x96\x01\x12\x04paid\x18\xe8\x07", "run dlock release KEY."},
		"huge string":   {"blob", "SETRANGE blob 2000000 a", "larger than 1 MiB"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := harness.NewSite(t, lab.Process, 1)
			s.Send(c.setup)
			e := briefWhy(s, c.key)
			harness.WantOnEitherStream(t, e, "looks like data", "stored", c.ifLock, "!--token")
			harness.WantPrinted(t, e, exit.OK, `(?m)^  dlock why$`)
		})
	}
}

func TestAShortValueWithATTLNeedsAnotherSignOfALock(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ key, value, want string }{
		"a word":      {"order:1", "paid", "!--token"},
		"a flag":      {"nightly", "1", "!--token"},
		"a process":   {"job:nightly", "web-1:4242", "dlock release job:nightly --token"},
		"a token":     {"order:1", harness.UniqueToken, "dlock release order:1 --token"},
		"a lock word": {"order:1:lock", "1", "dlock release order:1:lock --token"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := harness.NewSite(t, lab.Process, 1)
			plantDead(t, s.Database(0), format{{"set", c.key, c.value, "ex", 3600}})
			e := whyOnTerminal(s, c.key, c.key)
			harness.WantOnEitherStream(t, e, c.want)
			if c.want == "!--token" {
				harness.WantOnEitherStream(t, e, "is only a possible lock", "run dlock release KEY")
			}
		})
	}
}

func TestALockThatLooksLikeDataIsFreedInASecondStep(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ setup, entry string }{
		"counter":            {setup: "HSET k count 1", entry: "count"},
		"job IDs":            {setup: "ZADD k 1 job-17 2 job-18;ZADD rest 2 job-18", entry: "job-17"},
		"JSON":               {setup: `SET k {"busy":true}`},
		"long string":        {setup: "SET k " + strings.Repeat("<p>", 3000), entry: "value"},
		"field called value": {setup: "HSET k value 1 other 2;HSET rest other 2", entry: "value"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := harness.NewSite(t, lab.Process, 1)
			s.Send(c.setup)
			harness.WantOnEitherStream(t, briefWhy(s, "k"), "looks like data")
			release := []string{"release", "k"}
			if c.entry != "" {
				_, releases := s.WhyStored("k", "--entry", c.entry)
				release = releases[0]
			}

			var out strings.Builder
			p := harness.NewProgram(s.Env(), strings.NewReader("k\n\n"), &out, &out)
			p.Terminal = func(any) (int, bool) { return 200, true }
			code := p.Main(t.Context(), release)
			if code != exit.OK || s.Content("k") != s.Content("rest") {
				t.Errorf("exit code %d, and %q is left:\n%s", code, s.Content("k"), &out)
			}
		})
	}
}

func TestARecordsNameLeadsToItsLockInAnotherDatabase(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET order:42 " + paidOrder)
	plantDead(t, s.Database(1), format{{"set", "lock:order:42", harness.UniqueToken}})

	hasSeenLocks := func(r who.Report) bool {
		others := r.Polling.Last.Target.Databases
		return harness.ScanFinished(r) && len(others) > 0 && others[0].Locks > 0
	}
	first := harness.RunAwaiting(t, s.Env(), []string{"why", "order:42", "--for", "1s"}, hasSeenLocks)
	harness.WantPrinted(t, first, exit.OK, `(?m)^  dlock why --db 1$`)
	search := whyOnTerminal(s, "lock:order:42", "--db", "1")
	harness.WantPrinted(t, search, exit.Trouble, `dlock (why|release) lock:order:42 `)

	second := harness.RunAwaiting(t, s.Env(), []string{"why", "order:42", "--db", "1", "--for", "1s"}, harness.ScanFinished)
	harness.WantPrinted(t, second, exit.OK, `(?m)^  dlock why lock:order:42 --db 1$`)
	harness.WantUnsaid(t, second, "dlock release")

	third := whyOnTerminal(s, "lock:order:42", "lock:order:42", "--db", "1")
	harness.WantPrinted(t, third, exit.Trouble, `dlock release lock:order:42 `)
}

func TestAKeyNamedLikeDataShowsItsRefusals(t *testing.T) {
	const key = "idempotency:payment:90417"
	in := harness.NewClientSite(t)
	in.Admin.Set(t.Context(), key, "processing", time.Hour)
	in.Repeat(100*time.Millisecond, func(ctx context.Context, c *redis.Conn) { c.SetNX(ctx, key, "processing", time.Hour) })
	in.Evidence = []harness.Awaited{func(r who.Report) bool { return len(r.Locks) > 0 && r.Locks[0].FailedAttempts > 2 }}
	e := in.Why("attempts refused", key, "--for", "2s")
	harness.WantOnEitherStream(t, e, "named like data, which must not be deleted", "dlock release "+key)
	harness.WantCode(t, e, exit.OK)
}

func TestARecordThatClientsMistakeForTheirLockGetsNoRelease(t *testing.T) {
	const key = "tide-table"
	const record = `{"high":"06:12"}`
	for name, c := range map[string]struct {
		offered string
		ttl     time.Duration
		want    []string
	}{
		"a token":           {harness.UniqueToken, 0, []string{"differs from the plain value", "!--token"}},
		"a constant, a TTL": {"1", time.Hour, []string{"differs from the plain value", "!--token"}},
		"such a record":     {`{"high":"18:40"}`, 0, []string{"is held and clients want it", "!differs"}},
	} {
		t.Run(name, func(t *testing.T) {
			in := harness.NewClientSite(t)
			in.Admin.Set(t.Context(), key, record, c.ttl)
			in.Repeat(100*time.Millisecond, func(ctx context.Context, conn *redis.Conn) { conn.SetNX(ctx, key, c.offered, time.Minute) })
			in.Evidence = []harness.Awaited{func(r who.Report) bool { return len(r.Locks) > 0 && r.Locks[0].FailedAttempts > 2 }}
			harness.WantOnEitherStream(t, in.Why("refused", key, "--for", "2s"), c.want...)
		})
	}
}
