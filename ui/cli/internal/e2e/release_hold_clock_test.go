package e2e

import (
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestAHoldFromAnotherClockIsRefusedWithThatCause(t *testing.T) {
	t.Parallel()
	const token = "7c9e6679-7425-40de-944b-e07fc1f90ae7"
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:dead", token, "EX", 3600)
	byAClockThatIsAhead := time.Now().Add(time.Hour + 10*time.Minute).UTC().Format(time.RFC3339)

	e := s.Run("release", "lock:dead", "--token", token, "--hold", "expires:"+byAClockThatIsAhead)
	harness.WantCode(t, e, exit.NotThere)
	harness.WantText(t, e, "renewed or acquired again", "a machine whose clock differs", "dlock why on this machine")
	if s.Stored(1, "lock:dead") != token {
		t.Error("the lock was released")
	}
}
