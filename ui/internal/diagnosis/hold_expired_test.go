package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAHoldThatExpiredIsNotCalledHealthy(t *testing.T) {
	const expired, healthy = "hold expired without a release", "changed hands once"
	earlier := now.Add(-10 * time.Second)
	for name, c := range map[string]struct {
		traced inspect.TracedHold
		polled inspect.Event
		want   string
	}{
		"no end":                {want: healthy},
		"traced":                {traced: inspect.TracedHold{Ending: trace.Expired, End: now}, want: expired},
		"polled":                {polled: inspect.Event{Kind: inspect.Ended, At: now}, want: expired},
		"after a release":       {inspect.TracedHold{Ending: trace.Released, End: earlier}, inspect.Event{Kind: inspect.Ended, At: now}, expired},
		"before a release":      {inspect.TracedHold{Ending: trace.Expired, End: earlier}, inspect.Event{Kind: inspect.Released, At: now}, healthy},
		"released just in time": {inspect.TracedHold{Ending: trace.Released, End: now}, inspect.Event{Kind: inspect.Ended, At: now}, healthy},
	} {
		for _, state := range []inspect.State{inspect.Expired, inspect.Held} {
			t.Run(fmt.Sprint(name, ", ", state), func(t *testing.T) {
				s := diagnosistest.New()
				l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Usual: usual})
				l.State = state
				l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{c.traced}}
				l.History = []inspect.Event{c.polled}
				used := func(r *Run) { r.Samples = map[string]who.Lock{"lock:a": {Acquisitions: 1}} }
				survey := surveyOf(s, time.Minute, asking("lock:a"), used)
				wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), c.want)
			})
		}
	}
}

func TestALockThatExpiredDuringARunWithoutATraceIsNotMissing(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("lock:a", assessment{})
	l.State = inspect.Expired
	l.History = []inspect.Event{{Kind: inspect.Ended, At: now}}
	survey := surveyOf(s, time.Minute, asking("lock:a"), untraced)
	wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), "is free now: its last hold expired")
}

func TestATakeoverAfterAnExpiryIsSaidInAGroupWithoutReleases(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("lock:a", assessment{Age: young})
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Expired, End: now.Add(-time.Second)}}}
	refused := func(r *Run) { r.Samples = map[string]who.Lock{"lock:a": {Acquisitions: 1, FailedAttempts: 14}} }
	survey := surveyOf(s, time.Minute, asking("lock:a"), refused)
	answer := survey.writer().Explain(*survey.Asked)
	wantIn(t, string(answer.Sentence), "after a hold expired without a release")
	wantIn(t, fmt.Sprint(answer.Evidence), "14", "!none seen")
	wantIn(t, flat(answer.Steps...), "outlasted the TTL", "!dlock release")
}

func TestTheFirstQuestionAboutHoldsThatAllExpireIsTheRelease(t *testing.T) {
	expired := inspect.TracedHold{Ending: trace.Expired, End: now.Add(-time.Second)}
	late := inspect.TracedHold{Ending: trace.Expired, End: now.Add(-5 * time.Second), LateRelease: now}
	released := inspect.TracedHold{Ending: trace.Released, End: now.Add(-5 * time.Second)}
	for name, a := range map[string]assessment{
		"a convoy":     {Status: inspect.Status{Name: inspect.StatusConvoy}, Age: young},
		"a queue":      {Conclusion: inspect.SeemsSuspect, Age: young},
		"a new holder": {Age: young},
		"a long hold":  {Conclusion: inspect.SeemsSuspect},
	} {
		for _, earlier := range []inspect.TracedHold{expired, late, released} {
			s := diagnosistest.New()
			a.Demand = wanted
			s.Add("lock:a", a).Traced = &inspect.Traced{Holds: []inspect.TracedHold{earlier, expired}}
			survey := surveyOf(s, 14*time.Second, asking("lock:a"))
			steps := flat(survey.writer().Explain(*survey.Asked).Steps...)
			asksFirst := strings.HasPrefix(steps, "Check first whether the code releases the lock.")
			if asksFirst != (earlier == expired) || asksFirst && strings.Contains(steps, "horten the work") {
				t.Errorf("%s, after %+v: %s", name, earlier, steps)
			}
		}
	}
}

func TestALockWhoseHoldsAllExpireIsNotBlamedOnAHungProcess(t *testing.T) {
	expired := inspect.TracedHold{Ending: trace.Expired, End: now.Add(-time.Second)}
	connected := inspect.Liveness{Connected: true}
	for name, a := range map[string]assessment{
		"no verdict": {Holder: connected},
		"a suspect":  {Conclusion: inspect.SeemsSuspect, Holder: connected},
		"a problem":  {Conclusion: inspect.SeemsHung, Status: inspect.Status{Name: inspect.StatusOverdue}, Holder: connected},
	} {
		s := diagnosistest.New()
		a.Demand = wanted
		s.Add("lock:a", a).Traced = &inspect.Traced{Holds: []inspect.TracedHold{expired, expired}}
		survey := surveyOf(s, 14*time.Second, asking("lock:a"))
		steps := flat(survey.writer().Explain(*survey.Asked).Steps...)
		if strings.Count(steps, string(checkForRelease)) != 1 || strings.Contains(steps, "stop it") {
			t.Errorf("%s: %s", name, steps)
		}
	}
}

func TestOnlyAHoldThatWillExpireIsTakenForNeverReleased(t *testing.T) {
	expired := inspect.TracedHold{Ending: trace.Expired, End: now.Add(-time.Second)}
	hung := assessment{
		Conclusion: inspect.SeemsHung, Status: inspect.Status{Name: inspect.StatusOverdue},
		Holder: inspect.Liveness{Connected: true}, Demand: wanted,
	}
	for _, lacksTTL := range []bool{false, true} {
		s := diagnosistest.New()
		for _, key := range []string{"lock:a", "mutex:b"} {
			l := s.Add(key, hung)
			l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{expired, expired}}
			l.Expiry.Never = lacksTTL
		}
		survey := surveyOf(s, 14*time.Second)
		steps := flat(survey.writer().Explain(*survey.Problems[0]).Steps...)
		if strings.Contains(steps, "stop it") != lacksTTL || strings.Contains(steps, string(checkForRelease)) == lacksTTL {
			t.Errorf("without a TTL %v: %s", lacksTTL, steps)
		}
	}
}

func TestALockKeepsItsRowWhenItsBlockingHoldExpires(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*trace.Hold)
		listed bool
	}{
		"a token":        {func(*trace.Hold) {}, true},
		"a constant":     {func(h *trace.Hold) { h.Constant = true }, false},
		"a release":      {func(h *trace.Hold) { h.Ending = trace.Released }, false},
		"a short hold":   {func(h *trace.Hold) { h.StartSeen = true }, false},
		"no retry":       {func(h *trace.Hold) { h.Refused.Last = h.Refused.First }, false},
		"they gave up":   {func(h *trace.Hold) { h.Refused.Last = h.Refused.First.Add(time.Second) }, false},
		"a long new one": {func(h *trace.Hold) { h.Start, h.StartSeen = h.End.Add(-time.Minute), true }, true},
	} {
		for _, nextAge := range []time.Duration{time.Second, 40 * time.Second} {
			acquired := now.Add(-nextAge)
			hold := trace.Hold{Start: acquired.Add(-8 * time.Second), End: acquired, Ending: trace.Expired}
			hold.Refused.Add(hold.Start, 0)
			hold.Refused.Add(hold.End, 0)
			c.change(&hold)

			s := diagnosistest.New()
			s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Age: inspect.Age{Earliest: acquired, Latest: acquired}})
			survey := surveyOf(s, 2*time.Minute, func(r *Run) {
				r.Samples = map[string]who.Lock{"lock:a": {Holds: []trace.Hold{hold}}}
			})
			if (len(survey.Suspects) == 1) != c.listed || survey.Count() > 0 {
				t.Fatalf("%s: %d suspects, %d problems", name, len(survey.Suspects), survey.Count())
			}
			for _, suspect := range survey.Suspects {
				w := survey.writer()
				w.Named = true
				if suspect.Note() != noteExpired || w.Explain(*suspect).hasRelease() {
					t.Errorf("%s: %q, %s", name, suspect.Note(), flat(w.Explain(*suspect).Steps...))
				}
			}
		}
	}
}
