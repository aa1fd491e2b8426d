package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestTheServersErrorsAreNamedBesideAHoldThatWasNotReleased(t *testing.T) {
	const line = `3 EVAL failed in this run, on any key; the server counted 3 NOPERM, 1 X\x1b`
	denied := &evidence.ErrorCounts{ByCommand: map[string]int64{"EVAL": 3}, ByCode: map[string]int64{"NOPERM": 3, "X\x1b": 1}}
	for name, c := range map[string]struct {
		ending trace.Ending
		errors *evidence.ErrorCounts
		want   string
	}{
		"an expiry": {trace.Expired, denied, line},
		"a release": {trace.Released, denied, "!failed"},
		"no errors": {trace.Expired, nil, "!failed"},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Target.Nodes[0].Errors = c.errors
			l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
			l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: c.ending, End: now}}}
			survey := surveyOf(s, 14*time.Second, asking("lock:a"))
			wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked).Evidence), c.want)
			if survey.Count()+len(survey.Suspects) > 0 {
				t.Errorf("%d problems, %d suspects", survey.Count(), len(survey.Suspects))
			}
		})
	}
}
