package e2e

import (
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
)

// limitAtOutput notes the memory limit of the process at the last write of the answer. The offer of a longer run
// follows the observation, whose locks the limit was for.
type limitAtOutput struct{ limit int64 }

func (w *limitAtOutput) Write(b []byte) (int, error) {
	isOffer := strings.HasPrefix(strings.TrimSpace(string(b)), "To watch for longer:")
	if !isOffer {
		w.limit = debug.SetMemoryLimit(-1)
	}
	return len(b), nil
}

func siteWithIdleLocks(t *testing.T, locks int) *harness.Site {
	s := harness.NewSite(t, lab.Process, 1)
	fillDeadWorker(t, s.Lab, locks, deadToken)
	c := s.Database(0)
	for n := range locks {
		dump := c.Dump(t.Context(), deadKey(n)).Val()
		err := c.Do(t.Context(), "RESTORE", deadKey(n), time.Hour.Milliseconds(), dump, "REPLACE", "IDLETIME", 120).Err()
		if err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func TestWhyAndAReleaseLimitMemoryUntilTheyHaveAnswered(t *testing.T) {
	labtest.NeedServer(t)
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	const locks = 2000
	own := debug.SetMemoryLimit(-1)
	for _, command := range []string{"why --for 1s", "release --match lock:job:* --if-held-for 1m --yes"} {
		s := siteWithIdleLocks(t, locks)
		s.SaveSightings(s.URLs[0], 2*time.Minute, s.Database(0).Keys(t.Context(), "lock:job:*").Val()...)
		out := limitAtOutput{limit: own}
		var errs strings.Builder
		p := harness.NewProgram(s.Env(), strings.NewReader(""), &out, &errs)
		deadline := time.Now().Add(labtest.Patience)
		p.AwaitReport = func(r who.Report) bool {
			return len(r.Polling.Last.Locks) == locks || time.Now().After(deadline)
		}
		p.Main(t.Context(), strings.Fields(command))
		if out.limit == own {
			t.Errorf("%s answered without a limit: %s", command, &errs)
		}
		if after := debug.SetMemoryLimit(-1); after != own {
			t.Errorf("%s left a limit of %d", command, after)
		}
	}
}
