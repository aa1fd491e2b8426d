package e2e

import (
	"regexp"
	"testing"

	"dlock/demo/lab"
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
			if !regexp.MustCompile(key + ` .*none +\D+(2h0|1h59m)`).MatchString(e.Out) {
				t.Errorf("%s is not two hours old in %s:\n%s", key, command, e.Out)
			}
		}
	}
}
