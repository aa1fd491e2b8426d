package cli

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/who"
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
	wantOnEitherStream(t, list, "one read cannot confirm that")
	wantOnEitherStream(t, prompt(), "one read cannot confirm that", "may not be a lock", "!attempts refused")

	in.abandon(key, 0)
	wantOnEitherStream(t, s.run("get", key), "!BLOCKING", "!refused")
}
