package e2e

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// runWithEnv is [harness.Site.Run] with more variables.
func runWithEnv(s *harness.Site, env []string, args ...string) harness.Result {
	var out, errs bytes.Buffer
	code := cli.Main(s.T.Context(), args, append(s.Env(), env...), strings.NewReader(""), &out, &errs)
	return harness.Result{Code: code, Out: out.String(), Err: errs.String()}
}

func TestAReleaseBesideTheDefaultProfileNeedsNode(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	config := harness.WriteConfig(t, "default_profile = 'staging'\n[profile.staging]\nnodes = ['redis://127.0.0.1:1']\n")
	run := func(args ...string) harness.Result { return runWithEnv(s, []string{"DLOCK_CONFIG=" + config}, args...) }
	s.SetIdle("lock:a", harness.UniqueToken, 0)

	e := run("release", "lock:a", "--force")
	harness.WantCode(t, e, exit.Refused)
	harness.WantPhrases(t, e.Err, "DLOCK_NODES overrides the default profile staging", "--node")
	harness.WantPhrases(t, run("release", "lock:a", "--force", "--dry-run").Err, "would be rejected")
	if s.Stored(1, "lock:a") == "" {
		t.Fatal("the lock was deleted")
	}

	answer := run("why", "lock:a", "--for", "2s").Out
	printed := regexp.MustCompile(`dlock (release .*)`).FindStringSubmatch(answer)
	if printed == nil {
		t.Fatal(answer)
	}
	harness.WantCode(t, run(strings.Fields(printed[1])...), exit.OK)

	e = run("acquire", "b")
	harness.WantCode(t, e, exit.OK)
	harness.WantUnsaid(t, e, "staging")
	harness.WantCode(t, run("unlock", "b", "--token", s.Stored(1, "lock:b")), exit.OK)
}
