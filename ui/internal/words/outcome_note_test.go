package words

import (
	"strings"
	"testing"

	"dlock/inspect"
)

func TestTheResultRepeatsThePlansNote(t *testing.T) {
	var r Release
	r.Plan, r.Freed = inspect.Plan{Does: "ends the session", Note: "The commit stands."}, true
	for outcome, want := range map[inspect.Outcome]bool{inspect.OutReleased: true, inspect.OutRefused: false} {
		r.Outcome = outcome
		if got := (Voice{Live: true}).Outcome(&r); strings.Contains(string(got), r.Plan.Note) != want {
			t.Errorf("%s: %s", outcome, got)
		}
	}
}
