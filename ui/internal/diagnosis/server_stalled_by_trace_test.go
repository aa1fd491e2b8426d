package diagnosis

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestATokenFromTheTracesOwnStallIsNotBlamedOnTheApplication(t *testing.T) {
	for name, c := range map[string]struct {
		age  time.Duration
		want string
	}{
		"written after the stall": {9 * time.Second, "may have timed out without knowing"},
		"older":                   {12 * time.Second, "!stalled"},
		"newer":                   {3 * time.Second, "!stalled"},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			scene.Add("lock:a", inspect.Assessment{
				Conclusion: inspect.SeemsSuspect, LacksTTL: true, Age: inspect.Age{Latest: scene.At.Add(-c.age)},
			})
			stall := who.Stall{From: scene.At.Add(-11 * time.Second), To: scene.At.Add(-10 * time.Second)}
			stalled := func(r *Run) { r.StalledByTrace = []who.Server{{Name: "n1", Addr: "10.0.0.1:6379", Stall: stall}} }
			s := surveyOf(scene, time.Minute, stalled, asking("lock:a"))
			wantIn(t, nodeWarnings(s), "own trace stalled 10.0.0.1:6379", "no fault of theirs")
			wantIn(t, answerAboutAsked(s), c.want)
		})
	}
}

func TestAStallReplacesOnlyTheAdviceToChangeTheApplication(t *testing.T) {
	scene := diagnosistest.New()
	scene.Add("lock:a", inspect.Assessment{Conclusion: inspect.SeemsSuspect})
	stall := who.Stall{From: scene.At.Add(-15 * time.Second), To: scene.At.Add(-14 * time.Second)}
	s := surveyOf(scene, time.Minute, func(r *Run) { r.StalledByTrace = []who.Server{{Name: "n1", Stall: stall}} }, asking("lock:a"))
	c := explainedLock{Writer: s.writer(), Case: *s.Asked}
	steps := c.withOwnStall(Answer{Steps: []Step{{Kind: StepRelease}, {Kind: StepFix}}}).Steps
	if !slices.EqualFunc(steps, []StepKind{StepRelease}, func(s Step, kind StepKind) bool { return s.Kind == kind }) {
		t.Errorf("%+v", steps)
	}
}
