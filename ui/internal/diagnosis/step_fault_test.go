package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestTheActionOnAReplicaNamesThePrimary(t *testing.T) {
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned}
	expiring := dead
	expiring.FreesItself = true
	for name, c := range map[string]struct {
		assessment
		form, want string
	}{
		"a long TTL":  {dead, "plain", "release it on the primary"},
		"no TTL":      {dead, "no TTL", "release it on the primary"},
		"a short TTL": {expiring, "plain", "Wait for it to expire"},
		"a leak":      {assessment{Status: inspect.Status{Name: inspect.StatusLeak}}, "plain", "them on the primary"},
		"a suspect":   {assessment{Conclusion: inspect.SeemsSuspect}, "plain", "Inspect it on the primary"},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Target.Nodes[0].State = inspect.NodeReplica
			s.Target.Nodes[0].Primary = "10.0.0.1:6379"
			l := s.Add("lock:a", c.assessment)
			for _, change := range lockForms[c.form] {
				change(l)
			}
			survey := surveyOf(s, 14*time.Second, asking("lock:a"))
			step := survey.writer().ExplainUnasked(*survey.Asked).Steps[0]
			wantIn(t, string(step.Short), c.want)
			wantIn(t, flat(step), "10.0.0.1:6379", "!the program that created it")
		})
	}
}

func TestTheReleaseOfASplitIsDescribedOnlyWhereItIsPrinted(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("lock:a", assessment{Status: split, Conclusion: judge.SeemsFaulty})
	l.State = inspect.Split
	l.Owners = append(l.Owners, inspect.Owner{Token: "worker-b", Votes: []string{"n2"}})
	l.Copies = append(l.Copies, l.Copies[0])
	l.Copies[1].Node = "n2"
	l.Copies[1].Token = "worker-b"

	addNoExpiryProblem(s, "lock:other") // an only problem would get its own steps
	all := surveyOf(s, 14*time.Second)
	one := surveyOf(s, 14*time.Second, asking("lock:a"))
	wantIn(t, flat(all.writer().Explain(*one.Asked).Steps...), checkSplitHolders, "dlock why lock:a", "!release")
	wantIn(t, flat(one.writer().Explain(*one.Asked).Steps...), "The release shows", "dlock release lock:a")
}
