package whycmd

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestTwoDatabasesShareOneLongSearch(t *testing.T) {
	unscanned := func(held locks, others ...inspect.Database) *diagnosis.Survey {
		s := searchSurvey(new(longSearch), 14, 30, held)
		s.Target.Databases = others
		return s
	}
	healthy := locks{"lock:a": {Conclusion: inspect.SeemsHealthy}}
	withLocks := inspect.Database{Number: 1, Locks: 2}
	first := databaseSearch{mayGoOn: true}
	afterSearch := databaseSearch{alone: &diagnosis.Survey{SearchResult: "complete"}}
	for name, c := range map[string]struct{ got, want time.Duration }{
		"one database":             {first.scanLimit(unscanned(healthy)), longestSearch},
		"with statements":          {new(databaseSearch).scanLimit(unscanned(nil, withLocks)), longestSearch},
		"locks in both":            {first.scanLimit(unscanned(healthy, withLocks)), longestSearch - extendedLimit},
		"locks only in the other":  {first.scanLimit(unscanned(nil, withLocks)), 0},
		"after the first's search": {afterSearch.scanLimit(unscanned(nil)), 0},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %s, want %s", name, c.got, c.want)
		}
	}

	second := databaseSearch{alone: new(diagnosis.Survey), began: time.Now().Add(-34 * time.Second)}
	if got := second.scanLimit(unscanned(nil)); got > longestSearch-20*time.Second {
		t.Errorf("after 20s in the first database, the second gets %s", got)
	}
}

func TestOneDocumentHasTheSuspectsOfBothDatabases(t *testing.T) {
	leader := inspect.Assessment{Conclusion: inspect.SeemsLeader, Demand: demand(3, 1)}
	for wantDB, there := range []inspect.Assessment{leader, abandoned} {
		var d databaseSearch
		for db, a := range []inspect.Assessment{leader, there} {
			scene := diagnosistest.New()
			scene.Target.DB = db
			scene.Add("lock:a", a)
			run := diagnosis.Run{Began: now.Add(-ranFor), Traced: ranFor, Pair: &diagnosis.Pair{Other: 1 - db}}
			s := diagnosis.NewSurvey(scene.Snapshot, run, scene.Assess)
			d.answers = append(d.answers, s)
			d.documents = append(d.documents, newDocument(s, cmdline.Access{}))
		}
		doc := d.joinedDocument()
		var entries [2]int
		for _, v := range append(doc.Verdicts, doc.Suspects...) {
			entries[v.DB]++
		}
		if doc.DB != wantDB || len(doc.Verdicts) != wantDB || entries != [2]int{1, 1} || doc.Checked != 2 {
			t.Errorf("about database %d: %+v", wantDB, doc)
		}
	}
}
