package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAMissingNameRefersToTheOtherDatabases(t *testing.T) {
	const both = "databases 3 (about 2 locks)"
	for name, c := range map[string]struct {
		namesDatabase bool
		found         []string
		isComplete    bool
		want          []string
	}{
		"a name":            {isComplete: true, want: []string{both, "dlock why order:4 --db 3"}},
		"a chosen database": {namesDatabase: true, isComplete: true, want: []string{both, "--db 3"}},
		"a whole key":       {found: []string{"order:4"}, want: []string{"where the key exists", "dlock why order:4 --db 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			scene.Add("order:4", assessment{}).State = inspect.Expired
			scene.Target.Databases = []inspect.Database{{Number: 1}, {Number: 3, Locks: 2}}
			s := surveyOf(scene, 14*time.Second, asking("order:4"), func(r *Run) { r.NamesDatabase = c.namesDatabase })
			var read inspect.Snapshot
			read.Target.Databases = []inspect.Database{{Number: 1, Found: c.found}, {Number: 3}}
			s.NoteMissing(read)

			wantIn(t, fmt.Sprint(s.Gaps(s.writer())), c.want...)
			if s.IsComplete() != c.isComplete {
				t.Errorf("complete is %v", s.IsComplete())
			}
		})
	}
}

func TestAKeyInAnotherDatabaseLeavesTheAnswerIncomplete(t *testing.T) {
	for name, c := range map[string]struct {
		assessment
		about string
	}{
		"a quiet lock":   {assessment{Age: longAgo}, "lock:order:4"},
		"a healthy lock": {assessment{Conclusion: inspect.SeemsHealthy, Age: young}, "order:4"},
	} {
		t.Run(name, func(t *testing.T) {
			s := surveyByName(c.assessment, func(s *scene, _ *Run) {
				s.Target.Databases = []inspect.Database{{Number: 1, Found: []string{"order:4"}}}
			})
			wantIn(t, fmt.Sprint(s.Gaps(s.writer())), "where the key exists (--db 1)", "dlock why order:4 --db 1")
			if s.Asked.Lock.ID.Key != c.about || s.IsComplete() {
				t.Errorf("the answer is about %s, and complete is %v", s.Asked.Lock.ID.Key, s.IsComplete())
			}
		})
	}
}
