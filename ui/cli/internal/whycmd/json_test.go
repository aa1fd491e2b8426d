package whycmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestJSONHasEachKeyThatIsStillHeld(t *testing.T) {
	s := surveyOf(addHeld, diagnosis.Run{Traced: ranFor})
	doc := newDocument(s, cmdline.Access{})
	if len(s.OtherHolds) == 0 || doc.Summary != s.Headline() {
		t.Fatalf("%d other holds, and the summary %q", len(s.OtherHolds), doc.Summary)
	}
	for _, l := range s.OtherHolds {
		isListed := func(held jsonHeld) bool { return *held.Value == l.ID.Key && held.MayBeData != l.IsCertain() }
		if !slices.ContainsFunc(doc.StillHeld, isListed) {
			t.Errorf("%s is missing", l.ID.Key)
		}
	}
}

func TestJSONHasTheEvidenceAsTextAndAsFigures(t *testing.T) {
	stage := func(s *diagnosistest.Scene) { s.Add("lock:order:7", abandoned) }
	s := surveyOf(stage, diagnosis.Run{Traced: ranFor, Keys: []string{"lock:order:7"}})
	v := newDocument(s, cmdline.Access{}).Verdicts[0]

	shown := strings.Join(strings.Fields(screen(s)), " ")
	for _, fact := range v.Evidence {
		if !strings.Contains(shown, fact.Topic.Label()+" "+string(fact.Text)) {
			t.Errorf("%+v is not in: %s", fact, shown)
		}
	}
	f := v.Figures
	got := []int64{int64(len(v.Evidence)), *f.AgeMinMS, *f.AgeEstimatedMS, *f.TTLMS, int64(f.Refused), *f.UsualMS}
	want := []int64{6, 14_000, (20 * time.Minute).Milliseconds(), (40 * time.Minute).Milliseconds(), 90, 1000}
	if !slices.Equal(got, want) || f.AgeMaxMS != nil || f.HolderAlive {
		t.Errorf("got %v, want %v, in %+v", got, want, f)
	}
}

func TestJSONCountsNoWaitersThatItCannotSee(t *testing.T) {
	for traced, isKnown := range map[time.Duration]bool{0: false, ranFor: true} {
		scene := diagnosistest.New()
		scene.Add("lock:a", inspect.Assessment{})
		run := diagnosis.Run{Began: now.Add(-ranFor), Traced: traced, Keys: []string{"lock:a"}}
		s := diagnosis.NewSurvey(scene.Snapshot, run, scene.Assess)
		if got := newDocument(s, cmdline.Access{}).Verdicts[0].Figures.Waiters; (got != nil) != isKnown {
			t.Errorf("after a trace of %v, waiters is %v", traced, got)
		}
	}
}

func TestJSONPicksNoLockOfAGroupForARelease(t *testing.T) {
	s := surveyOf(addSixProblems, diagnosis.Run{Traced: ranFor})
	first := newDocument(s, cmdline.Access{}).Verdicts[0]
	if !strings.Contains(screen(s), "\n  "+first.Commands[0]+"\n") || strings.Contains(first.Commands[0], "release") {
		t.Errorf("%q, beside:\n%s", first.Commands, screen(s))
	}
}

func TestTheVerdictOnAKeyWithoutItsLeaderIsNoAllClear(t *testing.T) {
	const key = "lock:scheduler"
	for missingFor, isProblem := range map[time.Duration]bool{time.Second: false, 2 * inspect.LeaderGrace: true} {
		s := surveyOf(func(s *diagnosistest.Scene) {
			l := s.Add(key, inspect.Assessment{})
			l.State = inspect.Expired
			l.Owners = nil
			l.Copies = nil
			s.Leaders = []inspect.Leadership{{Glob: key, Stated: 1, MissingSince: now.Add(-missingFor)}}
		}, diagnosis.Run{Traced: ranFor, Keys: []string{key}})
		v := newDocument(s, cmdline.Access{}).Verdicts[0]
		if !strings.Contains(v.Text, "no leader") || v.Advice == "" || v.Problem != isProblem {
			t.Errorf("after %v: %+v", missingFor, v)
		}
	}
}
