package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestALockWhoseHoldsEndGetsItsOwnCounts(t *testing.T) {
	const run = 14 * time.Second
	taken := inspect.Event{Kind: inspect.Taken}
	change := func(from, to string) inspect.Event {
		return inspect.Event{Kind: inspect.HandedOver, Token: to, Reason: &inspect.Reason{FromToken: from}}
	}
	newToken := change("a41c7be09f3d5e62", diagnosistest.Token)
	newDeadline := change("1772421599.25", "1772421600.5")
	newBeat := change(`{"owner":"web-1","beat":1772421599}`, `{"owner":"web-1","beat":1772421600}`)
	const unknown = ". Refused attempts are unknown, since its clients were not traced."
	for name, c := range map[string]struct {
		sample who.Lock
		events []inspect.Event
		want   string
	}{
		"refusals": {
			sample: who.Lock{TracedFor: run, Acquisitions: 36, FailedAttempts: 204},
			want:   "changed hands 36 times in 14s; 204 attempts were refused.",
		},
		"no refusal": {sample: who.Lock{TracedFor: run, Acquisitions: 1}, want: "changed hands once in 14s; no refused attempt was seen."},
		"only its group": {
			sample: who.Lock{TracedFor: run, FailedAttempts: 1},
			want:   "is held, and no new hold was seen in 14s; 1 attempt was refused.",
		},
		"a short trace": {
			sample: who.Lock{TracedFor: 2 * time.Second, Acquisitions: 5, FailedAttempts: 9},
			want:   "changed hands 5 times in 2.0s; 9 attempts were refused, but clients were traced for only 2.0s of 14s.",
		},
		"a value that the trace saw no client acquire": {
			sample: who.Lock{TracedFor: run}, events: []inspect.Event{newToken},
			want: "is held, and no new hold was seen in 14s; no refused attempt was seen.",
		},
		"no trace":    {events: []inspect.Event{taken, newToken}, want: "changed hands at least 2 times in 14s" + unknown},
		"a heartbeat": {events: []inspect.Event{taken, newDeadline}, want: "changed hands at least once in 14s" + unknown},
		"only heartbeats": {
			events: []inspect.Event{newBeat, newBeat},
			want:   "changed its value at least 2 times in 14s" + unknown,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Usual: usual, Age: young}).History = c.events
			survey := surveyOf(s, run, asking("lock:a"), func(r *Run) {
				r.Traced = c.sample.TracedFor
				r.Samples = map[string]who.Lock{"lock:a": c.sample}
			})
			wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), "lock:a "+c.want)
			if survey.Count()+len(survey.Suspects) > 0 {
				t.Error("counts raise an alarm")
			}
		})
	}
}

func TestAPossibleLockGetsCountsOnceItIsAcquiredAgain(t *testing.T) {
	for acquisitions, want := range map[int]string{1: "!changed hands", 9: "is a possible lock. It changed hands 9 times in 14s"} {
		s := diagnosistest.New()
		s.Add("lock:a", assessment{Age: young}).Flags = []inspect.Flag{inspect.Perhaps}
		survey := surveyOf(s, 14*time.Second, asking("lock:a"), func(r *Run) {
			r.Samples = map[string]who.Lock{"lock:a": {TracedFor: r.Traced, Acquisitions: acquisitions}}
		})
		wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), want)
	}
}

func TestOverwrittenHoldsAreCountedAsSuch(t *testing.T) {
	overwritten := inspect.TracedHold{Overwritten: true}
	s := diagnosistest.New()
	l := s.Add("lock:a", assessment{Conclusion: inspect.SeemsHealthy, Usual: usual, Age: young})
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{overwritten, overwritten}}
	survey := surveyOf(s, 14*time.Second, asking("lock:a"), func(r *Run) {
		r.Traced = 14 * time.Second
		r.Samples = map[string]who.Lock{"lock:a": {TracedFor: r.Traced, Acquisitions: 6}}
	})
	answer := survey.writer().Explain(*survey.Asked)
	wantIn(t, string(answer.Sentence), "changed hands 6 times in 14s, but at least 2 holds were overwritten before a release")
	wantIn(t, flat(answer.Steps...), "acquires it with NX")

	all := surveyOf(s, 14*time.Second)
	wantIn(t, string(all.Headline()), "Holds of lock:a were overwritten before a release", "No other problem")
}

func TestOnlyALockWithAKnownHoldIsSaidToBeAcquired(t *testing.T) {
	const key = "SEMAPHORE:reindex:1:GRABBED"
	const unacquired = "no client was seen to acquire it"
	for name, c := range map[string]struct {
		change       func(*inspect.Lock)
		acquisitions int
		hasHold      bool
	}{
		"no hold":           {change: func(*inspect.Lock) {}},
		"a last owner":      {change: func(l *inspect.Lock) { l.Owners = []inspect.Owner{{Token: "a"}} }, hasHold: true},
		"an acquisition":    {change: func(*inspect.Lock) {}, acquisitions: 1, hasHold: true},
		"an early release":  {change: func(l *inspect.Lock) { l.History = []inspect.Event{{Kind: inspect.Released}} }, hasHold: true},
		"a recent acquirer": {change: func(l *inspect.Lock) { l.TraceResult = &inspect.TraceResult{Acquisitions: 1} }, hasHold: true},
		"an early traced hold": {
			change: func(l *inspect.Lock) {
				l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Released}}}
			},
			hasHold: true,
		},
	} {
		for conclusion, ofKnownHold := range map[judge.Conclusion]string{
			inspect.SeemsHealthy: "refused",
			inspect.SeemsSuspect: "changes hands",
		} {
			t.Run(name, func(t *testing.T) {
				s := diagnosistest.New()
				l := s.Add(key, assessment{Conclusion: conclusion, Usual: usual, Demand: wanted})
				l.State = inspect.Expired
				l.Owners = nil
				c.change(l)
				survey := surveyOf(s, 14*time.Second, asking(key), func(r *Run) {
					r.Samples = map[string]who.Lock{key: {FailedAttempts: 4, Acquisitions: c.acquisitions}}
				})
				want := []string{unacquired, "!" + ofKnownHold}
				if c.hasHold {
					want = []string{ofKnownHold, "!" + unacquired}
				}
				wantIn(t, string(survey.writer().Explain(*survey.Asked).Sentence), want...)
			})
		}
	}
}
