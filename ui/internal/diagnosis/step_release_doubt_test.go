package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

var foundLate = inspect.Age{Latest: now.Add(-3 * time.Second)}

func TestNoReleaseWithoutAnAlarmIfTheHoldIsNewOrSoonExpires(t *testing.T) {
	for a := range assessments {
		isTooEarly := a.FreesItself || a.Age == restarted
		if a.Status.Problem() || a.Holder.RenewedByWaiters || !isTooEarly {
			continue
		}
		wantIn(t, flat(stepsOfNamed(a, func(*inspect.Lock) {})...), "!dlock release")
	}
}

func TestAKeyInAnUnknownFormatIsWaitedForOnlyOnce(t *testing.T) {
	for name, c := range map[string]struct {
		ttl, watched time.Duration
		renewals     int
		want         string
	}{
		"it soon expires":   {30 * time.Second, 14 * time.Second, 0, "--for 1m"},
		"it expires late":   {time.Hour, 14 * time.Second, 0, "--entry NAME"},
		"its TTL is reset":  {30 * time.Second, 14 * time.Second, 2, "--entry NAME"},
		"it is still there": {30 * time.Second, 59 * time.Second, 0, "--entry NAME"},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			l := s.Add("jobs", assessment{})
			l.Owners = nil
			l.Renewals = c.renewals
			named := surveyOf(s, c.watched, asking("jobs"))
			named.Stored = &Stored{Type: "hash", Length: 9, key: "jobs", hasLockContent: true, expiry: inspect.Expiry{At: now.Add(c.ttl)}}
			wantIn(t, flat(named.writer().Explain(*named.Asked).Steps...), c.want)
		})
	}
}

func TestALeaderBeforeItsFirstRenewalIsNotSingledOut(t *testing.T) {
	s := diagnosistest.New()
	s.Add("leader", assessment{Conclusion: inspect.SeemsSuspect, Demand: wanted, FreesItself: true})
	survey := surveyOf(s, 14*time.Second)
	wantIn(t, flat(survey.suspectStep(survey.writer())), "dlock why KEY")

	s.Add("dead", assessment{Conclusion: inspect.SeemsSuspect, Demand: triedOnce})
	wantIn(t, keysOf(surveyOf(s, 14*time.Second).Suspects), "dead leader")
}

func TestAHolderMayRenewRarelyUntilHalfOfItsTTL(t *testing.T) {
	for _, c := range []struct {
		quiet time.Duration // 40 minutes are left
		usual inspect.Usual
		want  string
	}{
		{39 * time.Minute, inspect.Usual{}, "renews rarely"},
		{41 * time.Minute, inspect.Usual{}, "!renews rarely"},
		{time.Minute, usual, "!renews rarely"},
	} {
		a := assessment{Status: mayBlock, Conclusion: inspect.SeemsStuck, Usual: c.usual}
		a.Holder.Quiet = c.quiet
		wantIn(t, flat(stepsOfNamed(a, func(*inspect.Lock) {})...), c.want, release)
	}
}

func TestAHoldThatWasFoundLateIsNamed(t *testing.T) {
	s := diagnosistest.New()
	s.Add("late", assessment{Age: foundLate})
	s.Add("new", assessment{Age: young})
	s.Add("expiring", assessment{Age: foundLate, FreesItself: true})
	s.Add("old", assessment{})
	survey := surveyOf(s, 14*time.Second)
	if !slices.Equal(survey.FoundLate(), []string{"late"}) || !survey.IsComplete() {
		t.Errorf("found late: %q, complete: %v", survey.FoundLate(), survey.IsComplete())
	}
	wantIn(t, fmt.Sprint(survey.Gaps(survey.writer())), "whether late, found only seconds ago, stays held")
}

func TestTheFirstSentenceSaysThatLittleWasTraced(t *testing.T) {
	for traced, want := range map[time.Duration]string{
		0:               "clients were not traced",
		2 * time.Second: "traced for only 2.0s of 14s",
		8 * time.Second: "!traced",
	} {
		busy := func(r *Run) {
			r.Traced = traced
			r.BetterBudgetMB = 4
		}
		s := diagnosistest.New()
		s.Add("healthy", assessment{Conclusion: inspect.SeemsHealthy, Demand: unwanted})
		all := surveyOf(s, 14*time.Second, busy)
		wantIn(t, string(all.Headline()), want)
		if !all.IsComplete() {
			t.Errorf("incomplete after a trace of %v", traced)
		}
		if traced == 2*time.Second {
			wantIn(t, flat(all.waiters().Step), "give their prefix", "--sample-budget 4MB", "slows")
		}

		s.Add("quiet", assessment{})
		s.Add("missing", assessment{}).State = inspect.Expired
		wantIn(t, strings.ToLower(string(surveyOf(s, 14*time.Second, busy).Headline())), strings.ToLower(want))
		for _, l := range s.Locks {
			named := surveyOf(s, 14*time.Second, busy, asking(l.ID.Key))
			wantIn(t, string(named.writer().Explain(*named.Asked).Sentence), want)
		}
	}
}

func TestTheSizeOfALeakIsALowerBoundUntilAllIsRead(t *testing.T) {
	for _, c := range []struct {
		change func(*scene)
		want   string
	}{
		{func(s *scene) { s.Add("lock:job:3", assessment{Age: young}) }, "leaking: 2 locks"},
		{func(s *scene) { s.Add("lock:job:3", assessment{Age: foundLate}) }, "at least 2 locks"},
		{func(s *scene) { s.Scan.Passes = 0 }, "at least 2 locks"},
		{func(s *scene) { s.Scan.Cut = true }, "at least 2 locks"},
		{func(s *scene) { s.Scan.Pending = 1 }, "at least 2 locks"},
	} {
		s := diagnosistest.New()
		s.Add("lock:job:1", assessment{Status: inspect.Status{Name: inspect.StatusLeak}})
		s.Add("lock:job:2", assessment{Status: inspect.Status{Name: inspect.StatusLeaked}})
		c.change(s)
		survey := surveyOf(s, 14*time.Second)
		wantIn(t, string(survey.writer().Explain(*survey.Problems[0]).Sentence), c.want)
	}
}
