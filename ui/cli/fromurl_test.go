package cli

import (
	"strings"
	"testing"

	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestFromAURLSaysHowToSaveThePage(t *testing.T) {
	const url = "https://prometheus:hunter2@exporter.invalid:9187/locks"
	for _, args := range [][]string{{"ls", "--from", url}, {"get", "lock:a", "--from", url}, {"watch", "--from", url}, {"replay", url, "--export", "-"}} {
		e := harness.Invocation{Args: args}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		if !strings.Contains(e.Err, "a file, not a URL") || !strings.Contains(e.Err, "curl -fsS -o locks.json") || strings.Contains(e.Err, "hunter2") {
			t.Errorf("%v: %s", args, e.Err)
		}
	}
}
