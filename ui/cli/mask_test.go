package cli

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

func TestNoFormatHasTheValueOfAPossibleLock(t *testing.T) {
	t.Parallel()
	const secret = "3d138b8f04a5c97e61b20040ec5c19"
	s, hash := harness.NewSite(t, lab.Process, 1), dialect.Mask(secret)
	for _, key := range []string{"api_key:1", "api_key:2", "api_key:3"} {
		s.Do([]int{1}, "SET", key, secret, "EX", 500)
	}
	recording, audit := filepath.Join(s.State, "rec"), filepath.Join(s.State, "audit")

	// The live view lists the key, reads it again for its dialog, and releases it.
	live := harness.NewProgram([]string{"DLOCK_NODES=" + s.URLs[0], "DLOCK_TIMEOUT=10s", "TERM=xterm"}, strings.NewReader(""), t.Output(), t.Output())
	live.Terminal = func(any) (int, bool) { return 80, true }
	live.RunTUI = func(ctx context.Context, c tui.Config, source tui.Source) error {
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
	if code := live.Main(t.Context(), []string{"--all", "--record", recording, "--audit", audit}); code != exit.OK || s.Stored(1, "api_key:1") != "" {
		t.Fatalf("exit code %d, or the key is still there", code)
	}

	for name, shown := range map[string]string{
		"json":      s.Run("ls", "--all", "-o", "json").Out,
		"wide":      s.Run("ls", "--all", "-o", "wide").Out,
		"get":       s.GetOnTerminal("api_key:2").Out,
		"piped get": s.Run("get", "api_key:2").Out,
		"get json":  s.Run("get", "api_key:2", "-o", "json").Out,
		"recording": contentOf(t, recording),
		"audit":     contentOf(t, audit),
	} {
		if strings.Contains(shown, secret[:8]) || !strings.Contains(shown, tokenSHA256(secret)) {
			t.Errorf("%s has the value, or lacks its hash:\n%s", name, shown)
		}
	}
	harness.WantCode(t, s.Run("release", "api_key:2", "--token", dialect.Mask("another value")), exit.NotThere)
	for key, token := range map[string]string{"api_key:2": secret, "api_key:3": hash} {
		harness.WantCode(t, s.Run("release", key, "--token", token, "--yes"), exit.OK)
		if s.Stored(1, key) != "" {
			t.Errorf("%s is still there", key)
		}
	}
}

func TestAGlobDoesNotUnmaskAValueUnderASecretsName(t *testing.T) {
	t.Parallel()
	const secret, token = "3d138b8f04a54c97a61b20040ec5c19e", "7be1f2a90c3d4e58b6a7d8c9e0f1a2b3"
	s := harness.NewSite(t, lab.Process, 1)
	for _, key := range []string{"billing:api_key", "billing:stripe:signing", "billing:vault:lease"} {
		s.Do([]int{1}, "SET", key, secret, "EX", 7200)
	}
	s.Do([]int{1}, "SET", "billing:invoices", token, "EX", 7200)
	s.Do([]int{1}, "SET", "billing:token:lock", "worker-7", "EX", 60)

	for _, scope := range []string{"billing:*", "--match=billing:*", "--prefix=billing:"} {
		shown := s.Run("ls", scope, "-o", "json").Out
		if strings.Contains(shown, secret[:8]) {
			t.Errorf("%s shows the secret:\n%s", scope, shown)
		}
		harness.WantPhrases(t, shown, dialect.Mask(secret), "worker-7")
	}
	harness.WantPhrases(t, s.Run("ls", "billing:*", "-o", "json").Out, token)
	harness.WantUnsaid(t, s.Run("get", "billing:api_key", "-o", "json"), secret)
}

func TestAGlobShowsTheTokensOfOrdinaryLocks(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	var tokens []string
	for i, name := range []string{
		"job1", "credit:42", "crypto:order:7", "keycloak:sync", "passenger:9",
		"lock_key:42", "lock:session:42", "lock:password_reset:42",
	} {
		token := "7be1f2a90c3d4e58b6a7d8c9e0f1a2b" + string("0123456789abcdef"[i])
		tokens = append(tokens, token)
		s.Do([]int{1}, "SET", "api:"+name, token, "EX", 600)
	}
	harness.WantPhrases(t, s.Run("ls", "api:*", "-o", "json").Out, tokens...)
}

// firstSnapshot returns the locks that the live view has after its first scan.
func firstSnapshot(s *harness.Site, args ...string) (locks map[string]*inspect.Lock) {
	live := harness.NewProgram(append(s.Env(), "TERM=xterm"), strings.NewReader(""), s.T.Output(), s.T.Output())
	live.Terminal = func(any) (int, bool) { return 80, true }
	live.RunTUI = func(ctx context.Context, _ tui.Config, source tui.Source) error {
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		_ = source.Watch(ctx, func(snapshot inspect.Snapshot) {
			if snapshot.Scan.Passes > 0 && locks == nil {
				locks = cmdutil.LocksByKey(snapshot.Locks)
				stop()
			}
		})
		return nil
	}
	harness.WantCode(s.T, harness.Result{Code: live.Main(s.T.Context(), args)}, exit.OK)
	return locks
}

func TestWhyGetAndTheViewMaskTheSameValues(t *testing.T) {
	t.Parallel()
	const phrase = "correct-horse-battery"
	cases := map[string]struct {
		value    string
		isMasked bool
	}{
		"billing:api_key":                  {harness.UniqueToken, true},
		"api_key":                          {"c232ab00941411ecb3c89f6bdeced846", true}, // as redis-py writes its tokens
		"vault:lease:token":                {phrase, true},
		"secrets:lock":                     {phrase, true},
		"import_lock":                      {phrase, true},
		"jobs:key_rotation":                {"web-3:" + harness.UniqueToken, true},
		"nightly":                          {harness.UniqueToken, true},
		"export_lock":                      {harness.UniqueToken, false},
		"lock:a":                           {phrase, false},
		"lock:session:7":                   {harness.UniqueToken, false},
		"app:lock:release:secrets-service": {harness.UniqueToken, false},
		"jobs:password_reset:9":            {harness.UniqueToken + "/1798139662000000/web-3:812", false},
	}
	for _, key := range slices.Sorted(maps.Keys(cases)) {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			c := cases[key]
			s := harness.NewSite(t, lab.Process, 1)
			s.SetIdle(key, c.value, 9*time.Minute)
			want := []string{c.value, "!sha256:"}
			token := c.value
			if c.isMasked {
				token = dialect.Mask(c.value)
				want = []string{"sha256:", "!" + c.value[len(c.value)-12:], "!" + c.value[:7]}
			}

			why := s.Run("why", key, "--for", "1s")
			if c.isMasked || strings.Contains(why.Out, "--token") {
				harness.WantOnEitherStream(t, why, want...)
			}
			harness.WantOnEitherStream(t, s.GetOnTerminal(key), want...)
			harness.WantOnEitherStream(t, s.Run("get", key), want...)
			l := firstSnapshot(s, "--all")[key]
			if l == nil || l.Owners[0].Token != token {
				t.Errorf("the view has %+v, want the token %s", l, token)
			}
		})
	}
}

func TestGetNamesTheHolderOfAMaskedValue(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "jobs:signing", "worker-7:"+harness.UniqueToken, "EX", 3600)
	harness.WantOnEitherStream(t, s.GetOnTerminal("jobs:signing"), "holder worker-7", "token sha256:", "redis-cli shows it")

	// A mask would hide nothing of a value that is only that name, but a password can look like one.
	s.Do([]int{1}, "SET", "nightly", "worker-7", "EX", 3600)
	harness.WantOnEitherStream(t, s.GetOnTerminal("nightly"), "token worker-7", "!masked")
	s.Do([]int{1}, "SET", "db-password", "worker-7", "EX", 3600)
	harness.WantOnEitherStream(t, s.GetOnTerminal("db-password"), "token sha256:", "!worker-7")
}

func TestGetShowsTheTokenOfARedlockUnderAnyName(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 3)
	s.Do([]int{1, 2}, "SET", "orders:42", harness.UniqueToken, "EX", 300)
	s.Do([]int{3}, "SET", "orders:42", "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", "EX", 300)
	harness.WantOnEitherStream(t, s.GetOnTerminal("orders:42"), harness.UniqueToken, "!sha256:")
}

func TestGetMasksTheItemsOfACollectionAsWhyDoes(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "RPUSH", "lock:queue", "job-17")
	s.Do([]int{1}, "RPUSH", "lock:tokens", "job-17")
	why := func(key string) harness.Result { return s.Run("why", key, "--for", "1s") }
	for _, show := range []func(string) harness.Result{s.GetOnTerminal, why} {
		harness.WantOnEitherStream(t, show("lock:queue"), "job-17")
		harness.WantOnEitherStream(t, show("lock:tokens"), dialect.Mask("job-17"), "!job-17")
	}
}
