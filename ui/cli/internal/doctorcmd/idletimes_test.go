package doctorcmd_test

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestDoctorSaysWhetherReadsKeepIdleTimes(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	allowed := s.Run("doctor")
	if !labtest.KeepsIdleTimes(t, s.Database(0)) {
		harness.WantText(t, allowed, "Reads reset idle times on n1, unlike on Redis 7.4")
		return
	}
	harness.WantText(t, allowed, "Reads keep idle times on n1.")

	s.Do([]int{1}, "ACL", "SETUSER", "default", "-client|no-touch")
	denied := s.Run("doctor")
	harness.WantText(t, denied, "Reads reset idle times on n1: the user lacks +client|no-touch.")
	harness.WantCode(t, denied, allowed.Code)
}

func TestLeastUsersGetNoTouchOnlyWhereItIsUsed(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	isUsed := labtest.KeepsIdleTimes(t, s.Database(0))
	wantRule := func(role string, want bool) {
		e := s.Run("doctor", "--acl", role)
		harness.WantCode(t, e, exit.OK)
		harness.WantSilentStderr(t, e)
		if strings.Contains(e.Out, "ACL SETUSER dlock-"+role+" +client|no-touch\n") != want {
			t.Errorf("want the rule to be %t in:\n%s", want, e.Out)
		}
	}
	for role, want := range map[string]bool{"look": isUsed, "release": isUsed, "who": isUsed, "lock": false} {
		wantRule(role, want)
	}
	s.URLs = append(s.URLs, "redis://"+labtest.FreeAddr(t))
	wantRule("look", false)
}
