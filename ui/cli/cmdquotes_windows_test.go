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
	for key, token := range map[string]string{
		"lock:{42}":     harness.UniqueToken,
		"lock:it's a&b": harness.UniqueToken,
		`lock:App\Job`:  harness.UniqueToken,
		"lock:$a":       harness.UniqueToken,
		`lock:"%OS%`:    harness.UniqueToken,
		"lock:empty":    "",
	} {
		s.Do([]int{1}, "SET", key, token)
		options := append(cmdline.TokenOption(token), "--hold", "no-ttl", "--yes", "--config", "none")
		line := cmdline.Command("release", []string{key}, options...)
		_, err := cmd.Output(t.Context(), string(line))
		if err != nil || s.Database(0).Exists(t.Context(), key).Val() != 0 {
			t.Errorf("%s has not released %s: %v", line, key, err)
		}
	}
}

func TestSingleQuotesFromCmdCauseAWarning(t *testing.T) {
	e := harness.Invocation{Args: []string{"ls", "'lock:*'"}, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}}.Run(t)
	harness.WantOnEitherStream(t, e, "use double quotes")
	args := []string{"run", "job", "--", "no-such-program", "'a'"}
	e = harness.Invocation{Args: args, Env: harness.NewSite(t, lab.Embedded, 1).Env()}.Run(t)
	harness.WantCode(t, e, exit.NoCommand)
	harness.WantUnsaid(t, e, "use double quotes")
}
