package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAFailoverIsNoProblemButALossInItIs(t *testing.T) {
	scene := diagnosistest.New()
	scene.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: evidence.FindingFailover}}}
	l := scene.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy})
	s := surveyOf(scene, time.Minute)
	if s.Count() != 0 || len(s.Failovers()) != 1 {
		t.Errorf("%d problems, failovers %v", s.Count(), s.Failovers())
	}
	wantIn(t, string(s.Headline()), "No other problem")

	l.Findings = []inspect.Finding{{ID: evidence.FindingLost, Severity: inspect.Medium, Unconfirmed: true}}
	s = surveyOf(scene, time.Minute)
	wantIn(t, fmt.Sprint(s.writer().Explain(s.Problems[0])), "was possibly lost", "!bug")
}
