package diagnosis

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func interim(r *Run) { r.IsInterim = true }

// decisions has all that dlock why reads from a survey while it observes.
func decisions(s *Survey) string {
	db, goesOn := s.NextDatabase()
	var problems []string
	for _, c := range s.Problems {
		problems = append(problems, c.Lock.ID.Key)
	}
	return fmt.Sprintln(
		s.Count(), s.CountVoteProblems(), s.Checked, s.IsSettled(), s.AwaitsLockNames(), db, goesOn,
		s.FoundLate(), slices.Sorted(slices.Values(s.LateLeftovers())), slices.Sorted(slices.Values(problems)),
		s.FoundLateUntil, s.FirstFact(s.writer()),
	)
}

func TestAnInterimSurveyDecidesAsTheFullOneDoes(t *testing.T) {
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	all := slices.Collect(assessments)
	withoutProblem := slices.DeleteFunc(slices.Clone(all), func(a assessment) bool { return a.Status.Problem() })
	withoutProblem = append(withoutProblem, assessment{Age: foundLate})
	forms := slices.Sorted(maps.Keys(lockForms))

	for n := range 3000 {
		s := diagnosistest.New()
		s.Target.Databases = []inspect.Database{{Number: 1, Locks: 5}}
		pool := [][]assessment{all, withoutProblem}[n%2]
		for i := range 1 + random.IntN(4) {
			l := s.Add(fmt.Sprintf("lock:a:%d", i), pool[random.IntN(len(pool))])
			for _, change := range lockForms[forms[random.IntN(len(forms))]] {
				change(l)
			}
		}
		length := time.Duration(1+random.IntN(14)) * time.Second
		for _, question := range []func(*Run){func(*Run) {}, untraced, asking(s.Locks[0].ID.Key)} {
			got := decisions(surveyOf(s, length, question, interim))
			want := decisions(surveyOf(s, length, question))
			if got != want {
				t.Fatalf("scene %d: got %swant %s", n, got, want)
			}
		}
	}
}

func TestAnInterimSurveyKeepsNothingOfHealthyLocks(t *testing.T) {
	allocations := func(locks int) float64 {
		s := diagnosistest.New()
		for i := range locks {
			s.Add(fmt.Sprintf("lock:a:%d", i), assessment{Demand: unwanted})
		}
		suspects := surveyOf(s, 14*time.Second).Suspects
		if len(suspects) != locks {
			t.Fatalf("the full survey lists %d of %d locks", len(suspects), locks)
		}
		return testing.AllocsPerRun(1, func() { surveyOf(s, 14*time.Second, interim) })
	}
	few := allocations(10)
	many := allocations(1000)
	if many > 2*few {
		t.Errorf("%v allocations for 1000 locks, and %v for 10", many, few)
	}
}
