package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAnIdleTimeAloneMayComeFromOtherObservers(t *testing.T) {
	polled := inspect.Demand{Polled: true}
	for name, c := range map[string]struct {
		demand   inspect.Demand
		traced   time.Duration
		mayTrace bool
		sentence string
		first    StepKind
	}{
		"before a trace":    {polled, 0, true, "may be waiting, or other dlock processes", StepTrace},
		"no trace possible": {polled, 0, false, "may be waiting, or other dlock processes", StepRelease},
		"a short trace":     {polled, time.Second, false, "may be waiting, or other dlock processes", StepRelease},
		"no attempt traced": {polled, 14 * time.Second, false, "No attempt was traced", StepRelease},
		"traced waiters":    {wanted, 14 * time.Second, true, "It blocks 3 clients", StepRelease},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			l := s.Add("lock:a", assessment{Status: mayBlock, Conclusion: inspect.SeemsStuck, Demand: c.demand})
			l.Expiry = inspect.Expiry{Never: true}
			survey := surveyOf(s, 14*time.Second, asking("lock:a"), func(r *Run) { r.Traced = c.traced })
			w := survey.writer()
			w.MayStartTrace = c.mayTrace

			answer := w.Explain(*survey.Asked)
			wantIn(t, string(answer.Sentence), c.sentence)
			if answer.Steps[0].Kind != c.first {
				t.Errorf("steps: %s", flat(answer.Steps...))
			}
		})
	}
}
