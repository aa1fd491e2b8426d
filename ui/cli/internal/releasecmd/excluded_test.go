package releasecmd

import (
	"strings"
	"testing"

	"dlock/ui/internal/release"
)

// Any fixed age would select the running jobs that take longer.
func TestTheAdviceForARunningOwnerHasNoAge(t *testing.T) {
	advice := leftClause(release.OwnerRunning)
	if !strings.Contains(advice, "--if-held-for") || strings.ContainsAny(advice, "0123456789") {
		t.Error(advice)
	}
}
