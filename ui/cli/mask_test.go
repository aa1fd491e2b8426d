package cli

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

func TestOnlyGetShowsTheValueOfAPossibleLock(t *testing.T) {
	t.Parallel()
	const secret = "3d138b8f04a5c97e61b20040ec5c19"
	s, hash := newSite(t, lab.Process, 1), dialect.Mask(secret)
	for _, key := range []string{"api_key:1", "api_key:2", "api_key:3"} {
		s.do([]int{1}, "SET", key, secret, "EX", 500)
	}
	recording, audit := filepath.Join(s.state, "rec"), filepath.Join(s.state, "audit")

	// The live view lists the key, reads it again for its dialog, and releases it.
	live := newProgram([]string{"DLOCK_NODES=" + s.urls[0], "DLOCK_TIMEOUT=10s", "TERM=xterm"}, strings.NewReader(""), t.Output(), t.Output())
	live.Terminal = func(any) (int, bool) { return 80, true }
	live.runTUI = func(ctx context.Context, c tui.Config, source tui.Source) error {
		ctx, stop := context.WithCancel(ctx)
		listed, ended := make(chan struct{}, 1), make(chan struct{})
		defer func() { stop(); <-ended }()
		go func() {
			defer close(ended)
			_ = source.Watch(ctx, func(s inspect.Snapshot) {
				if len(s.Locks) == 3 && len(listed) == 0 {
					listed <- struct{}{}
				}
			})
		}()
		<-listed
		read, err := source.Get(ctx, "api_key:1")
		if err != nil {
			return err
		}
		plan, err := inspect.PlanRelease(*read.Locks[0], hash)
		if err != nil {
			return err
		}
		return c.Audit(source.Execute(ctx, plan, false))
	}
	if code := live.main(t.Context(), []string{"--all", "--record", recording, "--audit", audit}); code != exit.OK || s.stored(1, "api_key:1") != "" {
		t.Fatalf("exit code %d, or the key is still there", code)
	}

	for name, shown := range map[string]string{
		"json":      s.run("ls", "--all", "-o", "json").out,
		"wide":      s.run("ls", "--all", "-o", "wide").out,
		"recording": contentOf(t, recording),
		"audit":     contentOf(t, audit),
	} {
		if strings.Contains(shown, secret[:8]) || !strings.Contains(shown, tokenSHA256(secret)) {
			t.Errorf("%s has the value, or lacks its hash:\n%s", name, shown)
		}
	}
	if e := s.run("get", "api_key:2"); !strings.Contains(e.out, "token     "+secret) {
		t.Error(e.out)
	}
	wantCode(t, s.run("release", "api_key:2", "--token", dialect.Mask("another value")), exit.NotThere)
	for key, token := range map[string]string{"api_key:2": secret, "api_key:3": hash} {
		wantCode(t, s.run("release", key, "--token", token), exit.OK)
		if s.stored(1, key) != "" {
			t.Errorf("%s is still there", key)
		}
	}
}

func TestAGlobDoesNotUnmaskAValueUnderASecretsName(t *testing.T) {
	t.Parallel()
	const secret, token = "3d138b8f04a54c97a61b20040ec5c19e", "7be1f2a90c3d4e58b6a7d8c9e0f1a2b3"
	s := newSite(t, lab.Process, 1)
	for _, key := range []string{"billing:api_key", "billing:stripe:signing", "billing:vault:lease"} {
		s.do([]int{1}, "SET", key, secret, "EX", 7200)
	}
	s.do([]int{1}, "SET", "billing:invoices", token, "EX", 7200)
	s.do([]int{1}, "SET", "billing:token:lock", "worker-7", "EX", 60)

	for _, scope := range []string{"billing:*", "--match=billing:*", "--prefix=billing:"} {
		shown := s.run("ls", scope, "-o", "json").out
		if strings.Contains(shown, secret[:8]) {
			t.Errorf("%s shows the secret:\n%s", scope, shown)
		}
		wantPhrases(t, shown, dialect.Mask(secret), "worker-7")
	}
	wantPhrases(t, s.run("ls", "billing:*", "-o", "json").out, token)
	wantPhrases(t, s.run("get", "billing:api_key").out, secret)
}

func TestAGlobShowsTheTokensOfOrdinaryLocks(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	var tokens []string
	for i, name := range []string{
		"job1", "credit:42", "crypto:order:7", "keycloak:sync", "passenger:9",
		"lock_key:42", "lock:session:42", "lock:password_reset:42",
	} {
		token := "7be1f2a90c3d4e58b6a7d8c9e0f1a2b" + string("0123456789abcdef"[i])
		tokens = append(tokens, token)
		s.do([]int{1}, "SET", "api:"+name, token, "EX", 600)
	}
	wantPhrases(t, s.run("ls", "api:*", "-o", "json").out, tokens...)
}
