package cli

import (
	"testing"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestConfigScreens(t *testing.T) {
	args := []string{"config", "--timeout", "250ms", "--match", "lock:a*", "--match", "lock:\x1b[2J", "--user", "ana"}
	env := []string{
		"DLOCK_NODES=redis://bob:hunter22@10.0.0.1:6379/2 rediss://10.0.0.2", "DLOCK_PASSWORD=hunter22", "DLOCK_SENTINEL_PASSWORD=hunter22",
		"DLOCK_READ_ONLY=1", "DLOCK_AUDIT=/var/log/dlock", "DLOCK_INSECURE=true",
	}
	for _, c := range []struct {
		name string
		args []string
		env  []string
	}{
		{"defaults", []string{"config", "--audit", "none"}, nil},
		{"defaults-json", []string{"config", "--audit", "none", "-o", "json"}, nil},
		{"many", args, env},
		{"many-json", append(args, "-o", "json"), env},
		{"example", []string{"config", "--example"}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := harness.Invocation{Args: c.args, Env: c.env}.Run(t)
			harness.WantCode(t, e, exit.OK)
			harness.WantSilentStderr(t, e)
			if c.name == "defaults-json" || c.name == "many-json" {
				harness.WantJSON(t, "config", e.Out)
			}
			golden.RequireEqual(t, []byte(e.Out))
		})
	}
}
