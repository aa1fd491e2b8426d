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
			if !isTwoHoursOld(e, key) {
				t.Errorf("%s is not two hours old in %s:\n%s", key, command, e.Out)
			}
		}
	}
}

func TestAPipedWhyHasTheAgeOfAPossibleLock(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle("labels_lock", "yes", 0)
	e := harness.RunAwaiting(t, s.Env(), []string{"why", "--for", "1s"}, harness.KeyPolled("labels_lock"))
	harness.WantOnEitherStream(t, e, "Still held", "labels_lock")
	if !isTwoHoursOld(e, "labels_lock") {
		t.Errorf("its age is lost:\n%s", e.Out)
	}
}

// why lists no such key, and reads it again at the end of its run.
func TestAPipedWhyUsesTheSavedAgeOfAnUnlistedKey(t *testing.T) {
	t.Parallel()
	const key = "order:42:lock"
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle(key, "yes", 0)
	s.SetIdle("labels_lock", "yes", 0)
	s.Send("ACL SETUSER default -info") // a saved age does not count if the server is known to be younger
	listed := s.RunOn(harness.Typed, "ls")
	if !isTwoHoursOld(listed, key) {
		t.Fatalf("ls has no age to save:\n%s", listed.Out)
	}
	e := harness.RunAwaiting(t, s.Env(), []string{"why", "--for", "1s"}, harness.KeyPolled("labels_lock"))
	harness.WantOnEitherStream(t, e, key)
	if !isTwoHoursOld(e, key) {
		t.Errorf("its age is lost:\n%s", e.Out)
	}
}

func isTwoHoursOld(e harness.Result, key string) bool {
	return regexp.MustCompile(key + ` .*(2h0\dm|1h59m)`).MatchString(e.Out)
}
