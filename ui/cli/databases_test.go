package cli

import (
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestCommandsNameOtherDatabases(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Database(1).Set(t.Context(), "cache", "x", 0)
	s.Database(3).Set(t.Context(), "lock:a", "token", time.Minute)
	const others = "keys also exist in databases 1 (1 key), 3 (1 key)"
	for line, want := range map[string]string{
		"ls": others, "ls -o keys": others, "ls -o json": others, "doctor": others, "get lock:b": others,
		"get lock:a": "lock:a is in database 3, not in 0; use --db 3",
	} {
		if e := s.Run(strings.Fields(line)...); !strings.Contains(e.Err, want) {
			t.Errorf("%s: %q", line, e.Err)
		}
	}
	harness.WantCode(t, s.Run("get", "lock:a"), exit.NotThere)
	harness.WantSilentStderr(t, s.Run("ls", "--db", "3"))
}
