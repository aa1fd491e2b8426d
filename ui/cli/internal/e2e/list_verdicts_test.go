package e2e

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/inspect/evidence"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

func TestLsAndGetKeepWhatWhyHasFound(t *testing.T) {
	in := harness.NewClientSite(t)
	const key = "billing:run" // only its use shows that it is a lock
	in.Abandon(key, 3)
	s := &harness.Site{T: t, URLs: []string{in.Server.URL()}, State: t.TempDir()}
	harness.WantOnEitherStream(t, s.Run("get", key), "run dlock why KEY", "!BLOCKING", "!dlock doctor")

	isBlocking := func(r who.Report) bool {
		return slices.ContainsFunc(r.Polling.Last.Locks, func(l *inspect.Lock) bool { return l.Status().Problem() })
	}
	harness.WantCode(t, harness.RunAwaiting(t, s.Env(), []string{"why", "--for", "1s"}, harness.ScanFinished, isBlocking), exit.Trouble)

	list := s.Run("ls", "billing:*", "--fail-on", "problem")
	harness.WantCode(t, list, exit.Trouble)
	harness.WantOnEitherStream(t, list, "BLOCKING? billing:run", " ~2", "dlock why found billing:run BLOCKING? at ")
	harness.WantOnEitherStream(t, s.Run("get", key), "BLOCKING?", "for about 2", "attempts refused", "Found by dlock why at ")

	release := s.Run("release", key, "--if-held-for", "10m", "--yes", "--audit", "none")
	harness.WantOnEitherStream(t, release, "not released")

	prompt := func() harness.Result {
		var out bytes.Buffer
		p := harness.NewProgram(append(s.Env(), "NO_COLOR=1"), strings.NewReader("no\n"), &out, &out)
		p.Terminal = func(any) (int, bool) { return 200, true }
		code := p.Main(t.Context(), []string{"release", key, "--audit", "none"})
		return harness.Result{Code: code, Err: out.String()}
	}
	harness.WantOnEitherStream(t, prompt(), "billing:run BLOCKING? token", "about 2", "attempts refused",
		"dlock why found billing:run BLOCKING? at ", "Only its use by clients", "!may not be a lock", "nothing was released")
	harness.WantOnEitherStream(t, s.Run("release", key, "--dry-run", "-o", "json"), "may not be a lock", "!blocking")

	in.Admin.Expire(t.Context(), key, time.Hour)
	list = s.Run("ls", "billing:*", "--fail-on", "problem")
	harness.WantCode(t, list, exit.OK)
	harness.WantOnEitherStream(t, list, "dlock why found a problem on billing:run at ", "!BLOCKING", "!same hold")
	harness.WantOnEitherStream(t, prompt(), "dlock why found a problem on billing:run at ", "!BLOCKING", "!same hold",
		"may not be a lock", "!attempts refused")

	in.Abandon(key, 0)
	harness.WantOnEitherStream(t, s.Run("get", key), "!BLOCKING", "!refused")
}

// savedState is what the commands remember of the site's only node.
func savedState(s *harness.Site) *agecache.Cache {
	s.Run("ls") // identifies the server
	return agecache.Open(s.State, []string{strings.TrimPrefix(s.URLs[0], "redis://")}, time.Now)
}

// saveVerdict saves what dlock why would about a blocking hold, without the minute that it needs to see one.
func saveVerdict(s *harness.Site, key, value string, expiry inspect.Expiry) {
	s.T.Helper()
	l := &inspect.Lock{
		ID:       inspect.ID{Key: key},
		State:    inspect.Held,
		Expiry:   expiry,
		Owners:   []inspect.Owner{{Token: value, Holds: true}},
		Findings: []inspect.Finding{{ID: evidence.FindingUnrenewed, Severity: inspect.High, Unconfirmed: true}},
		Refused:  9,
	}
	if err := savedState(s).SaveVerdicts(time.Now(), []*inspect.Lock{l}); err != nil {
		s.T.Fatal(err)
	}
}

func TestAVerdictChangesNoStatusOfAHoldThatMayBeAnother(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	deadline := time.Now().Add(time.Hour)
	s.Do([]int{1}, "SET", "lock:batch", "1", "PXAT", deadline.UnixMilli())
	saveVerdict(s, "lock:batch", "1", inspect.Expiry{At: deadline})
	s.Do([]int{1}, "SET", "lock:worker", harness.UniqueToken)
	saveVerdict(s, "lock:worker", harness.UniqueToken, inspect.Expiry{Never: true})

	for _, key := range []string{"lock:batch", "lock:worker"} {
		for _, args := range [][]string{{"ls", "--fail-on", "blocking?,blocking"}, {"get", key}} {
			e := s.Run(args...)
			harness.WantCode(t, e, exit.OK)
			harness.WantOnEitherStream(t, e, "dlock why found a problem on "+key+" at ", "!BLOCKING", "!,blocking", "!same hold")
		}
	}
}

func TestAReleaseDropsTheVerdict(t *testing.T) {
	t.Parallel()
	const key = "lock:batch"
	s := harness.NewSite(t, lab.Process, 1)
	deadline := time.Now().Add(time.Hour)
	acquire := func() { s.Do([]int{1}, "SET", key, "1", "PXAT", deadline.UnixMilli()) }
	wantDropped := func() {
		t.Helper()
		if s.Stored(1, key) != "" {
			t.Error("the lock was not released")
		}
		acquire()
		harness.WantOnEitherStream(t, s.Run("ls"), key, "!dlock why found")
	}

	acquire()
	saveVerdict(s, key, "1", inspect.Expiry{At: deadline})
	harness.WantCode(t, s.Run("release", key, "--token", "1", "--dry-run"), exit.OK)
	harness.WantOnEitherStream(t, s.Run("ls"), "dlock why found")
	harness.WantCode(t, s.Run("release", key, "--token", "1", "--yes"), exit.OK)
	wantDropped()

	saveVerdict(s, key, "1", inspect.Expiry{At: deadline})
	harness.WantOnEitherStream(t, s.Run("ls"), "dlock why found")
	live := harness.NewProgram(append(s.Env(), "TERM=xterm"), strings.NewReader(""), t.Output(), t.Output())
	live.Terminal = func(any) (int, bool) { return 80, true }
	live.RunTUI = func(ctx context.Context, _ tui.Config, source tui.Source) error {
		read, err := source.Get(ctx, key)
		if err != nil {
			return err
		}
		plan, err := inspect.PlanRelease(*read.Locks[0], "1")
		if err != nil {
			return err
		}
		source.Execute(ctx, plan, false) // as the dialog does
		wantDropped()                    // while the view still runs
		return nil
	}
	harness.WantCode(t, harness.Result{Code: live.Main(t.Context(), []string{"--audit", "none"})}, exit.OK)
}

func TestLsGetAndWhyMentionTwoHolders(t *testing.T) {
	t.Parallel()
	const key, found = "lock:meter", "a risk of two holders was found on "
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", key, harness.UniqueToken, "EX", 600)
	s.Do([]int{1}, "SET", "lock:other", harness.UniqueToken, "EX", 600)
	if err := savedState(s).SaveOverlaps(0, []string{key}); err != nil {
		t.Fatal(err)
	}

	for _, args := range [][]string{{"ls", "--fail-on", "problem"}, {"ls", "lock:m*"}, {"get", key}} {
		e := s.Run(args...)
		harness.WantCode(t, e, exit.OK)
		harness.WantOnEitherStream(t, e, "HELD", found+key+" at ", "!unlisted")
	}
	for _, args := range [][]string{{"get", "lock:other"}, {"ls", "lock:o*"}, {"ls", "--db", "1"}} {
		harness.WantOnEitherStream(t, s.Run(args...), "!two holders")
	}
	why := func(args ...string) harness.Result {
		return s.Run(append([]string{"why", "--for", "2s"}, args...)...)
	}
	harness.WantOnEitherStream(t, why(), found, "A risk of two holders was found recently.", "!No problem")
	harness.WantOnEitherStream(t, why("lock:o*"), "!two holders")

	s.Do([]int{1}, "DEL", key) // between two holds
	harness.WantOnEitherStream(t, s.Run("get", key), "no such lock", found+key+" at ")
	harness.WantOnEitherStream(t, s.Run("ls"), found+"1 unlisted lock at ")
	harness.WantOnEitherStream(t, why(), found+"1 unlisted lock at ")
}
