package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/words"
)

func TestANameMatchesWholeSegments(t *testing.T) {
	for key, want := range map[string]bool{
		"lock:order:4": true, "order:4:lock": true, "app_cache_order:4": true, "lock:{order:4}": true,
		"order:4.lock": true, "order:42:order:4": true,
		"lock:order:42": false, "reorder:4": false, "order:4a": false, "order:4-2": false, "order:4.5": false,
		"éorder:4": false, "lock:Order:4": false, "": false,
	} {
		if HasName(key, "order:4") != want {
			t.Errorf("%q: want %v", key, want)
		}
	}
	if HasName("a:b", ":") || HasName("a:b", "") || HasName("day:2026-03-02", "02") {
		t.Error("punctuation or a part of an ID was taken for a name")
	}
}

func TestANameIsFoundAfterAPrefixThatBeginsAlike(t *testing.T) {
	for key, want := range map[string]bool{
		"cron:invoice": true, "invoices:invoice": true, "invoice:invoice": true, "invoice:7": false, "invoices:7": false,
	} {
		if HasPrefixedName(key, "invoice") != want {
			t.Errorf("%q: want %v", key, want)
		}
	}
}

func surveyByName(a assessment, change func(*scene, *Run)) *Survey {
	s := diagnosistest.New()
	s.Add("order:4", assessment{}).State = inspect.Expired
	s.Add("lock:order:4", a)
	s.Add("lock:order:42", a)
	literal := surveyOf(s, 14*time.Second, asking("order:4"), func(r *Run) { change(s, r) })
	return literal.ByName(func(string) time.Time { return time.Time{} })
}

func TestANameStandsForLocksOnlyIfItIsNoKey(t *testing.T) {
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted}
	elsewhere := []inspect.Database{{Number: 1, Found: []string{"order:4"}}}
	for name, c := range map[string]struct {
		change   func(*scene, *Run)
		sentence string
		problems int
		settled  bool
	}{
		"one lock":  {func(*scene, *Run) {}, "One lock with that name was found:", 1, true},
		"two locks": {func(s *scene, _ *Run) { s.Add("eu:order:4", dead) }, "2 locks have that name", 2, true},
		"and data":  {func(s *scene, _ *Run) { s.Add("eu:order:4", assessment{}).Flags = []inspect.Flag{inspect.Data} }, "One lock", 1, true},
		"scanning":  {func(s *scene, _ *Run) { s.Scan.Passes = 0 }, "the scan did not finish", 1, false},
		"stored":    {func(s *scene, _ *Run) { s.Locks[0].State = inspect.Held }, "!name", 0, false},
		"in use":    {func(_ *scene, r *Run) { r.Commands = []trace.CommandCount{{Count: 1}} }, "!name", 0, false},
		"elsewhere": {func(s *scene, _ *Run) { s.Target.Databases = elsewhere }, "!name", 0, false},
	} {
		s := surveyByName(dead, c.change)
		wantIn(t, string(s.MatchSentence(words.Voice{})), c.sentence)
		if s.Count() != c.problems || s.IsSettled() != c.settled {
			t.Errorf("%s: %d problems, settled: %v", name, s.Count(), s.IsSettled())
		}
	}
}

func TestAMatchDoesNotMakeTheAnswerIncomplete(t *testing.T) {
	s := surveyByName(assessment{Unseen: inspect.UnseenWaiters}, func(_ *scene, r *Run) { untraced(r) })
	if len(s.Matches) != 1 || !s.IsComplete() {
		t.Errorf("%d matches, gaps %v", len(s.Matches), s.Gaps(s.writer()))
	}
}
