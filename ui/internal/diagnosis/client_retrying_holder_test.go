package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAHolderThatRetriesIsNeitherBlockedNorHung(t *testing.T) {
	told := []string{"its holder itself keeps trying", "It blocks 1 other client.", "10.0.0.2, and the holder itself", "!hung"}
	for name, c := range map[string]struct {
		assessment
		isHolder bool
		want     []string
	}{
		"a suspect":      {assessment{Conclusion: inspect.SeemsSuspect}, true, told},
		"a problem":      {assessment{Conclusion: inspect.SeemsAbandoned, Status: blocking}, true, append(told, "!release")},
		"a leader":       {assessment{Conclusion: inspect.SeemsLeader, Holder: renews}, true, []string{"!holder itself"}},
		"another client": {assessment{Conclusion: inspect.SeemsSuspect}, false, []string{"!holder itself", "It blocks 2 clients."}},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			c.Demand = inspect.Demand{Waiters: 2, Hosts: 2, Refused: 40}
			l := s.Add("lock:a", c.assessment)
			l.Traced = &inspect.Traced{Waits: []inspect.TracedWait{{Addr: "10.0.0.1:1"}, {Addr: "10.0.0.2:1"}}}
			waiters := []who.Waiter{
				{Client: who.Client{Addr: "10.0.0.1:1"}, IsHolder: c.isHolder},
				{Client: who.Client{Addr: "10.0.0.2:1"}},
			}
			survey := surveyOf(s, 14*time.Second, asking("lock:a"), func(r *Run) {
				r.Samples = map[string]who.Lock{"lock:a": {Waiters: waiters}}
			})
			answer := survey.writer().Explain(*survey.Asked)
			wantIn(t, fmt.Sprint(answer.Sentence, answer.Evidence, flat(answer.Steps...)), c.want...)
		})
	}
}
