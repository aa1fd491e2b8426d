package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestALateReleaseIsASuspectThatLeadsToATrace(t *testing.T) {
	s := diagnosistest.New()
	s.Add("printer", assessment{Conclusion: inspect.SeemsSuspect, ReleasedLate: true, Age: young})
	survey := surveyOf(s, 14*time.Second, asking("printer"))
	answer := survey.writer().Explain(*survey.Asked)
	wantIn(t, string(answer.Sentence)+flat(answer.Steps...), "two holders", "dlock who printer", "!dlock release")
	if survey.Count() != 0 || len(survey.Overlaps()) != 1 || survey.Asked.Note() != noteTwoHolders {
		t.Errorf("%d problems, overlaps %q, note %q", survey.Count(), survey.Overlaps(), survey.Asked.Note())
	}
}

func TestANamedLockKeepsTheOverlapOfAnEarlierRun(t *testing.T) {
	s := diagnosistest.New()
	s.Add("job", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
	s.Add("primary", assessment{Conclusion: inspect.SeemsLeader, Holder: renews})
	s.Add("free", assessment{}).State = inspect.Expired
	earlier := func(r *Run) { r.EarlierOverlap = now.Add(-20 * time.Second) }
	for _, l := range s.Locks {
		survey := surveyOf(s, 14*time.Second, asking(l.ID.Key), earlier)
		answer := survey.writer().Explain(*survey.Asked)
		wantIn(t, string(answer.Sentence)+flat(answer.Steps...), "risk of two holders", "!evidence", "20s ago", "dlock who")
		// If it were saved again, repeated runs would keep it for ever.
		if survey.Count() != 0 || len(survey.Suspects) != 1 || len(survey.Overlaps()) != 0 {
			t.Errorf("%s: %d problems, overlaps %q", l.ID.Key, survey.Count(), survey.Overlaps())
		}
	}
}

func TestAnEarlierOverlapOpensTheHeadline(t *testing.T) {
	s := diagnosistest.New()
	s.Add("job", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
	survey := surveyOf(s, 14*time.Second)
	survey.FollowsOverlap = true
	wantIn(t, string(survey.Headline()), "two holders was found recently. No other problem")
}

func TestATakeoverIsNoRelease(t *testing.T) {
	s := diagnosistest.New()
	s.Add("lock:a", assessment{Conclusion: inspect.SeemsSuspect, TakenOver: true, Age: young, Usual: usual, Demand: wanted})
	survey := surveyOf(s, 14*time.Second, asking("lock:a"))
	wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), "a hold was not released", "GETSET", "!dlock release", "!healthy")
	wantIn(t, string(survey.Asked.Note()), "taken over")
}

func TestAForcedReleaseIsNoDeletionByAnotherClient(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("ingest", assessment{Conclusion: inspect.SeemsHealthy, Demand: unwanted, Age: young})
	l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Deleted, Forced: true}, {Ending: trace.Released}}}
	survey := surveyOf(s, 14*time.Second, asking("ingest"))
	answer := survey.writer().Explain(*survey.Asked)
	wantIn(t, string(answer.Sentence)+flat(answer.Steps...), "force-released", "!another client", "!at once")
}
