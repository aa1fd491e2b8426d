package releasecmd

import (
	"strings"
	"testing"
)

// Any fixed age would select the running jobs that take longer.
func TestTheAdviceForARunningOwnerHasNoAge(t *testing.T) {
	advice := string(releaseByAgeInstead)
	if !strings.Contains(advice, "--if-held-for") || strings.ContainsAny(advice, "0123456789") {
		t.Error(advice)
	}
}
