package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestDoctorWatchesForWaitersOnlyAfterARecentAccess(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	watches := func() bool {
		var out, errs strings.Builder
		p := harness.NewProgram(s.Env(), strings.NewReader(""), &out, &errs)
		p.Terminal = func(stream any) (int, bool) { return 200, stream == &errs }
		p.Main(t.Context(), []string{"doctor", "--watch", "3s"})
		harness.WantPhrases(t, out.String(), "and 1 lock")
		return strings.Contains(errs.String(), "for waiters and renewals")
	}

	plantDead(t, s.Database(0), deadOrderLock)
	if watches() {
		t.Error("doctor waits for its own read of an untouched lock")
	}
	// The saved ages take this access for the read of the first run.
	s.Database(0).Get(t.Context(), deadOrderLock.key())
	if !watches() {
		t.Error("doctor ignores an access that may be a waiter's")
	}
}
