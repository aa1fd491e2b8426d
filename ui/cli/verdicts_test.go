package cli

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/agecache"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/who"
	"dlock/ui/tui"
)

func TestLsAndGetKeepWhatWhyHasFound(t *testing.T) {
	in := newClientSite(t)
	const key = "billing:run" // only its use shows that it is a lock
	in.abandon(key, 3)
	s := &site{t: t, urls: []string{in.server.URL()}, state: t.TempDir()}
	wantOnEitherStream(t, s.run("get", key), "run dlock why KEY", "!BLOCKING", "!dlock doctor")

	isBlocking := func(r who.Report) bool {
		return slices.ContainsFunc(r.Polling.Last.Locks, func(l *inspect.Lock) bool { return l.Status().Problem() })
	}
	wantCode(t, runAwaiting(t, s.env(), []string{"why", "--for", "1s"}, scanFinished, isBlocking), exit.Trouble)

	list := s.run("ls", "billing:*", "--fail-on", "problem")
	wantCode(t, list, exit.Trouble)
	wantOnEitherStream(t, list, "HELD,blocking?", " ~2", "dlock why found billing:run BLOCKING? at ")
	wantOnEitherStream(t, s.run("get", key), "BLOCKING?", "for about 2", "attempts refused", "Found by dlock why at ")

	release := s.run("release", key, "--if-held-for", "10m", "--yes", "--audit", "none")
	wantOnEitherStream(t, release, "not released")

	prompt := func() ending {
		var out bytes.Buffer
		p := newProgram(append(s.env(), "NO_COLOR=1"), strings.NewReader("no\n"), &out, &out)
		p.Terminal = func(any) (int, bool) { return 200, true }
		code := p.main(t.Context(), []string{"release", key, "--audit", "none"})
		return ending{code: code, err: out.String()}
	}
	wantOnEitherStream(t, prompt(), "billing:run BLOCKING? token", "about 2", "attempts refused",
		"dlock why found billing:run BLOCKING? at ", "Only its use by clients", "!may not be a lock", "nothing was released")
	wantOnEitherStream(t, s.run("release", key, "--dry-run", "-o", "json"), "may not be a lock", "!blocking")

	in.admin.Expire(t.Context(), key, time.Hour)
	list = s.run("ls", "billing:*", "--fail-on", "problem")
	wantCode(t, list, exit.OK)
	wantOnEitherStream(t, list, "dlock why found a problem on billing:run at ", "!BLOCKING", "!same hold")
	wantOnEitherStream(t, prompt(), "dlock why found a problem on billing:run at ", "!BLOCKING", "!same hold",
		"may not be a lock", "!attempts refused")

	in.abandon(key, 0)
	wantOnEitherStream(t, s.run("get", key), "!BLOCKING", "!refused")
}

// savedState is what the commands remember of the site's only node.
func (s *site) savedState() *agecache.Cache {
	s.run("ls") // identifies the server
	return agecache.Open(s.state, []string{strings.TrimPrefix(s.urls[0], "redis://")}, time.Now)
}

// saveVerdict saves what dlock why would about a blocking hold, without the minute that it needs to see one.
func (s *site) saveVerdict(key, value string, expiry inspect.Expiry) {
	s.t.Helper()
	l := &inspect.Lock{
		ID:       inspect.ID{Key: key},
		State:    inspect.Held,
		Expiry:   expiry,
		Owners:   []inspect.Owner{{Token: value, Holds: true}},
		Findings: []inspect.Finding{{ID: evidence.FindingUnrenewed, Severity: inspect.High, Unconfirmed: true}},
		Refused:  9,
	}
	if err := s.savedState().SaveVerdicts(time.Now(), []*inspect.Lock{l}); err != nil {
		s.t.Fatal(err)
	}
}

func TestAVerdictChangesNoStatusOfAHoldThatMayBeAnother(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	deadline := time.Now().Add(time.Hour)
	s.do([]int{1}, "SET", "lock:batch", "1", "PXAT", deadline.UnixMilli())
	s.saveVerdict("lock:batch", "1", inspect.Expiry{At: deadline})
	s.do([]int{1}, "SET", "lock:worker", uniqueToken)
	s.saveVerdict("lock:worker", uniqueToken, inspect.Expiry{Never: true})

	for _, key := range []string{"lock:batch", "lock:worker"} {
		for _, args := range [][]string{{"ls", "--fail-on", "blocking?,blocking"}, {"get", key}} {
			e := s.run(args...)
			wantCode(t, e, exit.OK)
			wantOnEitherStream(t, e, "dlock why found a problem on "+key+" at ", "!BLOCKING", "!,blocking", "!same hold")
		}
	}
}

func TestAReleaseDropsTheVerdict(t *testing.T) {
	t.Parallel()
	const key = "lock:batch"
	s := newSite(t, lab.Process, 1)
	deadline := time.Now().Add(time.Hour)
	acquire := func() { s.do([]int{1}, "SET", key, "1", "PXAT", deadline.UnixMilli()) }
	wantDropped := func() {
		t.Helper()
		if s.stored(1, key) != "" {
			t.Error("the lock was not released")
		}
		acquire()
		wantOnEitherStream(t, s.run("ls"), key, "!dlock why found")
	}

	acquire()
	s.saveVerdict(key, "1", inspect.Expiry{At: deadline})
	wantCode(t, s.run("release", key, "--token", "1", "--dry-run"), exit.OK)
	wantOnEitherStream(t, s.run("ls"), "dlock why found")
	wantCode(t, s.run("release", key, "--token", "1", "--yes"), exit.OK)
	wantDropped()

	s.saveVerdict(key, "1", inspect.Expiry{At: deadline})
	wantOnEitherStream(t, s.run("ls"), "dlock why found")
	live := newProgram(append(s.env(), "TERM=xterm"), strings.NewReader(""), t.Output(), t.Output())
	live.Terminal = func(any) (int, bool) { return 80, true }
	live.runTUI = func(ctx context.Context, _ tui.Config, source tui.Source) error {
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
	wantCode(t, ending{code: live.main(t.Context(), []string{"--audit", "none"})}, exit.OK)
}

func TestLsAndGetMentionTwoHolders(t *testing.T) {
	t.Parallel()
	const key, found = "lock:meter", "dlock why found a risk of two holders on "
	s := newSite(t, lab.Process, 1)
	s.do([]int{1}, "SET", key, uniqueToken, "EX", 600)
	s.do([]int{1}, "SET", "lock:other", uniqueToken, "EX", 600)
	if err := s.savedState().SaveOverlaps(0, []string{key}); err != nil {
		t.Fatal(err)
	}

	for _, args := range [][]string{{"ls", "--fail-on", "problem"}, {"ls", "lock:m*"}, {"get", key}} {
		e := s.run(args...)
		wantCode(t, e, exit.OK)
		wantOnEitherStream(t, e, "HELD", found+key+" at ", "!unlisted")
	}
	for _, args := range [][]string{{"get", "lock:other"}, {"ls", "lock:o*"}, {"ls", "--db", "1"}} {
		wantOnEitherStream(t, s.run(args...), "!two holders")
	}

	s.do([]int{1}, "DEL", key) // between two holds
	wantOnEitherStream(t, s.run("get", key), "no such lock", found+key+" at ")
	wantOnEitherStream(t, s.run("ls"), found+"1 unlisted lock at ")
}
