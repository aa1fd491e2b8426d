package e2e

import (
	"regexp"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
)

// The search reads each of these keys twice: the first to list it, and the one with an ID at the end of the run.
func TestWhyKeepsTheAgeOfAPossibleLock(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	keys := []string{"labels_lock", "order:42:lock"}
	for _, key := range keys {
		s.SetIdle(key, "yes", 0)
	}
	s.Send("ACL SETUSER default -info") // a saved age does not count if the server is known to be younger
	for _, command := range []string{"why", "ls"} {
		e := s.RunOn(harness.Typed, command)
		for _, key := range keys {
			if !isTwoHoursOld(e, key) {
				t.Errorf("%s is not two hours old in %s:\n%s", key, command, e.Out)
			}
		}
	}
}

func TestAPipedWhyHasTheAgeOfAPossibleLockWhereReadsKeepIt(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle("labels_lock", "yes", 0)
	e := harness.RunAwaiting(t, s.Env(), []string{"why", "--for", "1s"}, harness.KeyPolled("labels_lock"))
	harness.WantOnEitherStream(t, e, "Still held", "labels_lock")
	if labtest.KeepsIdleTimes(t, s.Database(0)) && !isTwoHoursOld(e, "labels_lock") {
		t.Error(e.Out)
	}
}

func isTwoHoursOld(e harness.Result, key string) bool {
	return regexp.MustCompile(key + ` .*(2h0\dm|1h59m)`).MatchString(e.Out)
}
