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
		"a chosen database": {namesDatabase: true, isComplete: true, want: []string{both, "(--db 3)", "!dlock why"}},
		"a whole key":       {found: []string{"order:4"}, want: []string{"where the key exists", "dlock why order:4 --db 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			scene.Add("order:4", assessment{}).State = inspect.Expired
			scene.Target.Databases = []inspect.Database{{Number: 1}, {Number: 3, Locks: 2}}
			s := surveyOf(scene, 14*time.Second, asking("order:4"), func(r *Run) { r.NamesDatabase = c.namesDatabase })
			var read inspect.Snapshot
			read.Target.Databases = []inspect.Database{{Number: 1, Found: c.found}, {Number: 3}}
			s.RecordMissing(read)

			wantIn(t, fmt.Sprint(s.Gaps(s.writer())), c.want...)
			if s.IsComplete() != c.isComplete {
				t.Errorf("complete is %v", s.IsComplete())
			}
		})
	}
}

func TestAKeyInAnotherDatabaseLeadsToItsLockAndKeepsItsResult(t *testing.T) {
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted}
	for _, namesDatabase := range []bool{false, true} {
		s := surveyByName(dead, func(s *scene, r *Run) {
			s.Target.Databases = []inspect.Database{{Number: 1, Found: []string{"order:4"}}}
			r.NamesDatabase = namesDatabase
		})
		wantIn(t, flat(s.WithSameName(s.writer(), nil)...), "dlock why lock:order:4", "!order:42")
		wantIn(t, fmt.Sprint(s.Gaps(s.writer())), "where the key exists (--db 1)")
		if s.Count() > 0 || s.IsComplete() != namesDatabase {
			t.Errorf("with --db %v: %d problems, and complete is %v", namesDatabase, s.Count(), s.IsComplete())
		}
	}
}
