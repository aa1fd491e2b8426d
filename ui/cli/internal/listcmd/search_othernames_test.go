package listcmd_test

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestAnEmptyListNamesLocksUnderOtherNames(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Database(0).Set(t.Context(), "myapp:lock:import", "zfaY5ErJ/3P7VIvRRK2S5Q==", 0)
	for _, args := range [][]string{{"ls"}, {"who", "--for", "500ms", "--prefix", "lock:"}} {
		if message := s.Run(args...).Err; !strings.Contains(message, "about 1 more lock with other key names: --all shows it") {
			t.Errorf("%s: %q", args[0], message)
		}
	}
}
