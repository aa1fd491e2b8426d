package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAnAnswerDoesNotAskForTheGlobThatItWasGiven(t *testing.T) {
	for want, globs := range map[string][]string{"give its glob": nil, "give its key": {"row:*"}} {
		s := surveyOf(diagnosistest.New(), 14*time.Second, func(r *Run) { r.Globs = globs })
		wantIn(t, fmt.Sprint(s.Gaps(s.writer())), want)
	}
}

func TestUnderAProblemTheTextOmitsOnlyHarmlessGapsOfOtherLocks(t *testing.T) {
	const other = "database 1"
	for name, c := range map[string]struct {
		hasProblem bool
		locks      int
		want       string
	}{
		"no problem":               {want: other},
		"a problem":                {hasProblem: true, want: "!" + other},
		"a problem, and its cause": {hasProblem: true, locks: 2, want: other},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Target.Databases = []inspect.Database{{Number: 1, Locks: c.locks}}
			if c.hasProblem {
				addNoExpiryProblem(s, "lock:report")
			}
			survey := surveyOf(s, 0)
			wantIn(t, fmt.Sprint(survey.GapsForText(survey.writer())), c.want, "need MONITOR")
			wantIn(t, fmt.Sprint(survey.Gaps(survey.writer())), other)
		})
	}
}
