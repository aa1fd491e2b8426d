package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

func TestARunGoesOnToTheLikeliestDatabase(t *testing.T) {
	const none = -1
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted}
	overdue := assessment{Conclusion: inspect.SeemsSuspect, Usual: exceeded, Age: longAgo}
	leader := assessment{Conclusion: inspect.SeemsLeader, Holder: renews, Demand: wanted}
	onlyCache := func(s *scene, _ *Run) { s.Target.Databases = []inspect.Database{{Number: 1}} }
	for name, c := range map[string]struct {
		key    string
		change func(*scene, *Run)
		want   int
	}{
		"the most locks":    {change: func(*scene, *Run) {}, want: 3},
		"refused clients":   {change: func(_ *scene, r *Run) { r.RetriedIn = []int{1} }, want: 1},
		"an unlisted one":   {change: func(_ *scene, r *Run) { r.RetriedIn = []int{7} }, want: 7},
		"beside a leader":   {change: func(s *scene, _ *Run) { s.Add("lock:leader", leader) }, want: 3},
		"a problem":         {change: func(s *scene, _ *Run) { s.Add("lock:dead", dead) }, want: none},
		"a strong suspect":  {change: func(s *scene, _ *Run) { s.Add("lock:late", overdue) }, want: none},
		"a chosen database": {change: func(_ *scene, r *Run) { r.NamesDatabase = true }, want: none},
		"the second one":    {change: func(_ *scene, r *Run) { r.Pair = &Pair{Other: 2} }, want: none},
		"interrupted":       {change: func(_ *scene, r *Run) { r.Interrupted = true }, want: none},
		"a cluster":         {change: func(s *scene, _ *Run) { s.Target.Topology = evidence.Cluster }, want: none},
		"only a cache":      {change: onlyCache, want: none},
		"no lock here":      {change: func(s *scene, r *Run) { onlyCache(s, r); s.Locks = nil }, want: 1},

		"a name":           {key: "order:4", change: onlyCache, want: 1},
		"a key elsewhere":  {key: "order:4", change: func(s *scene, _ *Run) { s.Target.Databases[0].Found = []string{"order:4"} }, want: 1},
		"a held key":       {key: "lock:busy", change: func(*scene, *Run) {}, want: none},
		"a key in use":     {key: "order:4", change: func(_ *scene, r *Run) { r.Commands = []trace.CommandCount{{Count: 1}} }, want: none},
		"a name of a lock": {key: "order:4", change: func(s *scene, _ *Run) { s.Add("lock:order:4", leader) }, want: none},
	} {
		s := diagnosistest.New()
		s.Add("lock:busy", assessment{Conclusion: inspect.SeemsHealthy, Age: young})
		s.Target.Databases = []inspect.Database{{Number: 1}, {Number: 2, Locks: 1}, {Number: 3, Locks: 2}}
		survey := surveyOf(s, 14*time.Second, func(r *Run) {
			if c.key != "" {
				r.Keys = []string{c.key}
				s.Add("order:4", assessment{}).State = inspect.Expired
			}
			c.change(s, r)
		})
		got, exists := survey.ByName(func(string) time.Time { return time.Time{} }).NextDatabase()
		if !exists {
			got = none
		}
		if got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestNeitherAnswerLeadsToTheOtherDatabaseOfTheRun(t *testing.T) {
	s := diagnosistest.New()
	s.Target.Databases = []inspect.Database{{Number: 1, Locks: 2}}
	alone := surveyOf(s, 14*time.Second, func(r *Run) { r.RetriedIn = []int{1} })
	first := alone.Before(1)
	wantIn(t, fmt.Sprint(first.Headline(), first.Gaps(first.writer())), "Database 0: ", "!database 1")
	if !first.IsComplete() || alone.IsComplete() {
		t.Errorf("complete with the second database: %v, and alone: %v", first.IsComplete(), alone.IsComplete())
	}

	s.Target.DB = 1
	s.Target.Databases = []inspect.Database{{Number: 0, Locks: 5}, {Number: 2, Locks: 1}}
	second := surveyOf(s, 14*time.Second, func(r *Run) { r.Pair = &Pair{Other: 0} })
	wantIn(t, fmt.Sprint(second.Headline(), second.Gaps(second.writer())), "Database 1: ", "--db 2", "!database 0")
	if second.IsComplete() || second.AllClear(words.Voice{}) != "" {
		t.Error("a third database has locks, and the answer is complete")
	}
}

func TestAnOptionalDatabaseFailsNoCheck(t *testing.T) {
	for _, isOptional := range []bool{false, true} {
		s := diagnosistest.New()
		s.Scan.Passes = 0
		second := surveyOf(s, 14*time.Second, func(r *Run) { r.Pair = &Pair{Other: 1, IsOptional: isOptional} })
		if second.IsComplete() != isOptional || second.AllClear(words.Voice{}) != "" {
			t.Errorf("optional %v, with an unfinished scan: %v", isOptional, second.Gaps(second.writer()))
		}
		second.Interrupted = true
		if second.IsComplete() {
			t.Errorf("optional %v: an interrupted answer is complete", isOptional)
		}
	}
}
