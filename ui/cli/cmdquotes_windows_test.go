package cli

import (
	"os"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/shell"
)

func TestAPrintedReleaseInCmd(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	cmd := shell.Runner{Env: append(os.Environ(), s.Env()...), Limit: labtest.Patience}
	release := func(key string) error {
		s.Do([]int{1}, "SET", key, harness.UniqueToken)
		line := cmdline.Command("release", []string{key}, "--token", harness.UniqueToken, "--config", "none")
		_, err := cmd.Output(t.Context(), string(line))
		return err
	}

	for _, key := range []string{"lock:{42}", "lock:it's a&b", `lock:App\Job`} {
		if err := release(key); err != nil || s.Stored(1, key) != "" {
			t.Errorf("%s was not released: %v", key, err)
		}
	}
	err := release("lock:$a")
	if err == nil {
		t.Fatal("a command for another shell has succeeded")
	}
	harness.WantPhrases(t, err.Error(), "run it in the shell that its comment names")
}

func TestSingleQuotesFromCmdCauseAWarning(t *testing.T) {
	e := harness.Invocation{Args: []string{"ls", "'lock:*'"}, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}}.Run(t)
	harness.WantOnEitherStream(t, e, "use double quotes")
	e = harness.Invocation{Args: []string{"run", "job", "--", "no-such-program", "'a'"}}.Run(t)
	harness.WantCode(t, e, exit.NoCommand)
	harness.WantUnsaid(t, e, "use double quotes")
}
