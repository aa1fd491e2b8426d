package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAnAnswerDoesNotAskForTheGlobThatItWasGiven(t *testing.T) {
	for want, globs := range map[string][]string{"give its glob": nil, "give its key": {"row:*"}} {
		s := surveyOf(diagnosistest.New(), 14*time.Second, func(r *Run) { r.Globs = globs })
		wantIn(t, fmt.Sprint(s.Gaps(s.writer())), want)
	}
}
