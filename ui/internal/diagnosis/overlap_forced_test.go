package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAForcedReleaseIsNoDeletionByAnotherClient(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("ingest", assessment{Conclusion: inspect.SeemsHealthy, Demand: unwanted, Age: young})
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Deleted, Forced: true}, {Ending: trace.Released}}}
	survey := surveyOf(s, 14*time.Second, asking("ingest"))
	answer := survey.writer().Explain(*survey.Asked)
	wantIn(t, string(answer.Sentence)+flat(answer.Steps...), "force-released", "!another client", "!at once")
}
