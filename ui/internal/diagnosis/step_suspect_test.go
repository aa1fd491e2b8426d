package diagnosis

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestASuspectGetsWhatWouldSettleItInsteadOfARelease(t *testing.T) {
	suspect := func(change func(*assessment)) assessment {
		a := assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted}
		change(&a)
		return a
	}
	for want, a := range map[string]assessment{
		"once a single run has watched it for 45s":     suspect(func(a *assessment) { a.Due = now.Add(31 * time.Second) }),
		"counts as a problem at":                       suspect(func(a *assessment) { a.Due = now.Add(time.Hour) }),
		"A holder that renews would probably do so by": suspect(func(a *assessment) { a.Holder.Due = now.Add(5 * time.Minute) }),
		"Only a check of its holder":                   suspect(func(a *assessment) { a.Holder.Renewal = inspect.RenewalAbsent }),
	} {
		s := diagnosistest.New()
		s.Add("gateway", a)
		survey := surveyOf(s, 14*time.Second, asking("gateway"))
		unasked := survey.writer().ExplainUnasked(*survey.Asked).Steps
		wantIn(t, flat(unasked...), want, "!dlock release")
		if len(unasked) != 1 {
			t.Errorf("%s: %d steps", want, len(unasked))
		}
		wantIn(t, flat(survey.writer().Explain(*survey.Asked).Steps...), "dlock release gateway")
	}
}

func TestOnlyAProblemGetsUnaskedAdviceToRelease(t *testing.T) {
	isRelease := func(s Step) bool { return s.Kind == StepRelease }
	withheld := 0
	for a := range assessments {
		s := diagnosistest.New()
		s.Add("lock:a", a)
		survey := surveyOf(s, 14*time.Second, asking("lock:a"))
		asked := survey.writer().Explain(*survey.Asked).Steps
		if !slices.ContainsFunc(asked, isRelease) {
			continue
		}
		unasked := survey.writer().ExplainUnasked(*survey.Asked).Steps
		isProblem := survey.Count() > 0
		if slices.ContainsFunc(unasked, isRelease) != isProblem || len(unasked) == 0 {
			t.Fatalf("%s for %+v", flat(unasked...), a)
		}
		if !isProblem {
			withheld++
		}
	}
	if withheld == 0 {
		t.Error("no assessment had a release to withhold")
	}
}

func TestALockWhoseHoldsExpireIsListedFirst(t *testing.T) {
	s := diagnosistest.New()
	s.Add("gateway", assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted})
	s.Add("stock", assessment{Conclusion: inspect.SeemsSuspect, ExpiredWanted: true, Age: young})
	survey := surveyOf(s, 14*time.Second)
	wantIn(t, keysOf(survey.Suspects)+" "+string(survey.Suspects[0].Note()), "stock gateway a hold expired")

	named := surveyOf(s, 14*time.Second, asking("stock"))
	answer := named.writer().Explain(*named.Asked)
	wantIn(t, string(answer.Sentence)+flat(answer.Steps...), "a hold expired", "skipped the release or outlasted the TTL", "dlock who stock", "!dlock release")
}

func TestALockThatAnotherClientDeletedIsNeitherHealthyNorAnAlarm(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("ingest", assessment{Conclusion: inspect.SeemsHealthy, Demand: unwanted, Age: young})
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Deleted}, {Ending: trace.Released}}}
	survey := surveyOf(s, 14*time.Second, asking("ingest"))
	answer := survey.writer().Explain(*survey.Asked)
	wantIn(t, string(answer.Sentence)+flat(answer.Steps...), "!healthy", "deleted by another client", "dlock who ingest")
	if survey.Count()+len(survey.Suspects) > 0 {
		t.Errorf("%d problems, suspects %s", survey.Count(), keysOf(survey.Suspects))
	}
}

func TestTheTraceAfterAnOverlapFollowsTheGroup(t *testing.T) {
	for want, a := range map[string]assessment{
		"dlock who 'lock:payout:*' --for 2m":  {Conclusion: inspect.SeemsSuspect, ReleasedLate: true, Age: young},
		"dlock who lock:payout:8100 --for 1m": {Conclusion: inspect.SeemsSuspect, Demand: wanted, Age: young},
	} {
		s := diagnosistest.New()
		s.Add("lock:payout:8100", a)
		survey := surveyOf(s, 14*time.Second, asking("lock:payout:8100"))
		wantIn(t, flat(survey.writer().Explain(*survey.Asked).Steps...), want)
	}
}
