package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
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
	wantIn(t, fmt.Sprint(s.writer().Explain(*s.Problems[0])), "was possibly lost", "!bug")
}

func TestTheVerdictNamesAFailoverThatMayBeItsCause(t *testing.T) {
	expiredIn := func(e inspect.FailoverEffect) assessment {
		status := inspect.Status{Name: inspect.StatusTwoHolders, Unconfirmed: true}
		return assessment{Status: status, Conclusion: judge.SeemsFaulty, ExpiryFailover: e}
	}
	retaken := []inspect.Finding{{ID: evidence.FindingRetaken, Severity: inspect.Medium}}
	proven := []inspect.Finding{{ID: evidence.FindingOverrun, Severity: inspect.High}}
	for name, c := range map[string]struct {
		assessment
		findings []inspect.Finding
		want     string
	}{
		"two primaries":    {expiredIn(inspect.RenewedOnOldPrimary), retaken, "two holders at once because of the failover"},
		"or a release":     {expiredIn(inspect.RenewedOnOldPrimary), retaken, "unless the first had released it on the old primary"},
		"before the run":   {expiredIn(inspect.PossiblyCutOff), retaken, "!failover"},
		"a proven overlap": {expiredIn(inspect.PossiblyCutOff), proven, "!failover"},
		"no failover":      {expiredIn(inspect.NoFailover), retaken, "!failover"},
		"stranded":         {assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, HoldFailover: inspect.CutOff}, nil, "lost in the failover"},
		"a suspect":        {assessment{Conclusion: inspect.SeemsSuspect, HoldFailover: inspect.CutOff}, nil, "lost in the failover"},
		"an older suspect": {assessment{Conclusion: inspect.SeemsSuspect, HoldFailover: inspect.PossiblyCutOff}, nil, "!failover"},
		"a live holder":    {assessment{Status: blocking, Conclusion: inspect.SeemsHung, Holder: renews, HoldFailover: inspect.CutOff}, nil, "!failover"},
		"a healthy lock":   {assessment{Conclusion: inspect.SeemsHealthy, HoldFailover: inspect.CutOff}, nil, "!failover"},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			scene.Add("lock:a", c.assessment).Findings = c.findings
			s := surveyOf(scene, time.Minute, asking("lock:a"))
			wantIn(t, string(s.writer().ExplainUnasked(*s.Asked).Sentence), c.want)
			all := surveyOf(scene, time.Minute)
			if len(all.Suspects) > 0 {
				wantIn(t, string(all.Headline()), c.want)
			}
		})
	}
}

func TestAFailoverOfUnknownTimeIsOnlyTheLastEvidence(t *testing.T) {
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned}
	hung := assessment{Status: blocking, Conclusion: inspect.SeemsHung, Holder: renews}
	for name, c := range map[string]struct {
		assessment
		effect inspect.FailoverEffect
		want   bool
	}{
		"a dead lock":        {dead, inspect.PossiblyCutOff, true},
		"a suspect":          {assessment{Conclusion: inspect.SeemsSuspect}, inspect.PossiblyCutOff, true},
		"a live holder":      {hung, inspect.PossiblyCutOff, false},
		"a healthy lock":     {assessment{Conclusion: inspect.SeemsHealthy}, inspect.PossiblyCutOff, false},
		"never promoted":     {dead, inspect.NoFailover, false},
		"one that dlock saw": {dead, inspect.CutOff, false},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			c.HoldFailover = c.effect
			scene.Add("lock:a", c.assessment)
			s := surveyOf(scene, time.Minute, asking("lock:a"))
			answer := s.writer().Explain(*s.Asked)
			if got := answer.Evidence[len(answer.Evidence)-1].Topic == AboutFailover; got != c.want {
				t.Errorf("the evidence is %v", answer.Evidence)
			}
			if c.effect != inspect.CutOff {
				wantIn(t, string(answer.Sentence), "!failover")
			}
		})
	}
}
