package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestAMaskedNameOfAStoredKeyIsNoNewLock(t *testing.T) {
	t.Parallel()
	s := siteOfTwoTenants(t)
	masked := dialect.MaskName(loggedLock)
	resource := strings.TrimPrefix(masked, "lock:")
	wantRefused := func() {
		t.Helper()
		for _, args := range [][]string{{"acquire", resource}, {"run", resource, "--", "go", "version"}} {
			e := s.Run(args...)
			harness.WantCode(t, e, exit.Usage)
			harness.WantPhrases(t, e.Err, "is the masked name of", loggedLock)
			if e.Out != "" {
				t.Errorf("%s has printed %q", args[0], e.Out)
			}
		}
	}
	wantRefused()
	if s.Stored(1, masked) != "" {
		t.Error("the masked name was locked")
	}

	s.Do([]int{1}, "SET", masked, clitest.TokenA) // a waiter for this key would also run beside the holder
	wantRefused()
}

func TestAMaskedNameWithoutAKnownKeyIsLockedWithOneWarning(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	wantLocked := func(warning string, args ...string) {
		t.Helper()
		e := s.Run(args...)
		harness.WantCode(t, e, exit.OK)
		if strings.Count(e.Err, "\n") != 1 || !strings.Contains(e.Err, warning) {
			t.Errorf("%q: want one line with %q, got %q", args, warning, e.Err)
		}
	}
	const resource = "blob:sha256:0123456789abcdef"
	wantLocked("no other key has its hash", "run", resource, "--", "go", "version")
	wantLocked(`"exit_code"`, "run", resource, "-o", "json", "--", "go", "version")
	wantLocked("no other key has its hash", "acquire", resource, "--ttl", "1h")
	harness.WantCode(t, s.Run("acquire", resource), exit.NotAcquired)

	s.Send("ACL SETUSER default -scan")
	wantLocked("the search for its key has failed", "acquire", "other:"+resource)
}

func TestANameWithTheDigestOfAnImageCostsNoScan(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	e := s.Run("acquire", "pull:web@sha256:"+strings.Repeat("0123456789abcdef", 4))
	harness.WantCode(t, e, exit.OK)
	commands := s.Database(0).Info(t.Context(), "commandstats").Val()
	if e.Err != "" || strings.Contains(commands, "cmdstat_scan") {
		t.Errorf("%q, after these commands:\n%s", e.Err, commands)
	}
}
