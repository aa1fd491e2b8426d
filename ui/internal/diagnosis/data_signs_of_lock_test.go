package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestWhichEntriesSuggestALock(t *testing.T) {
	for _, c := range []struct {
		kind, key, name, value string
		want                   bool
	}{
		{"string", "invoice:7", "", diagnosistest.Token, true},
		{"string", "nightly", "", "locked", true},
		{"hash", "results", "shop.lock.nightly", "1", true},
		{"hash", "job:7", "state", "LOCKED", true},
		{"hash", "job:7", "state", "locked by web-1", true},
		{"set", "running", "lock:nightly", "", true},

		{"string", "session:7", "", diagnosistest.Token, false},
		{"string", "order:7", "", "paid", false},
		{"string", "order:7", "", "\x08\x96\x01\x12\x04paid\x18\xe8\x07", false},
		{"string", "chat:7", "", `{"text":"my lock is broken"}`, false},
		{"string", "note:7", "", "the lock of my door is broken", false},
		{"list", "chat:7", "the lock of my door is broken", "", false},
		{"list", "chat:7", `{"text":"lock"}`, "", false},
		{"string", "imported", "", "2027-01-04T10:00:00Z", false},
		{"string", "order:7", "", `a:1:{s:2:"id";i:7;}`, false},
		{"hash", "order:7", "customer", diagnosistest.Token, false},
		{"hash", "chain", "block", "417", false},
		{"zset", "running", diagnosistest.Token, "1", false},
	} {
		e := rankedEntry{raw: &dialect.Raw{Key: c.key, Type: c.kind}}
		e.Name = c.name
		e.Value = c.value
		if e.suggestsLock() != c.want {
			t.Errorf("%+v", c)
		}
	}
}

// surveyOfHash is about a hash of nine fields, none of which suggests a lock.
func surveyOfHash(key string, change func(*scene, *Run)) *Survey {
	s := diagnosistest.New()
	l := s.Add(key, assessment{})
	l.Owners = nil
	l.Flags = []inspect.Flag{inspect.Data}
	return surveyOf(s, 14*time.Second, asking(key), func(r *Run) {
		r.Stored = &Stored{Type: "hash", Length: 9, key: key}
		change(s, r)
	})
}

func TestOnlyASignOfALockLeadsToARelease(t *testing.T) {
	sends := func(name string) func(*scene, *Run) {
		return func(_ *scene, r *Run) {
			r.Commands = []trace.CommandCount{{Command: trace.Command{Name: name}, Count: 9}}
		}
	}
	unused := func(*scene, *Run) {}
	for name, c := range map[string]struct {
		key    string
		change func(*scene, *Run)
		isData bool
	}{
		"no sign":        {key: "jobs", change: unused, isData: true},
		"reads":          {key: "jobs", change: sends("HGET"), isData: true},
		"writes":         {key: "jobs", change: sends("HSET"), isData: true},
		"renewals":       {key: "jobs", change: sends("EXPIRE"), isData: true},
		"attempts":       {key: "jobs", change: sends("HSETNX")},
		"a lock word":    {key: "jobs:locked", change: unused},
		"its content":    {key: "jobs", change: func(_ *scene, r *Run) { r.Stored.hasLockContent = true }},
		"a picked entry": {key: "jobs", change: func(_ *scene, r *Run) { r.Stored.picked = "a" }},
		"a statement":    {key: "jobs", change: func(s *scene, _ *Run) { s.Locks[0].Stated = &inspect.Statement{Glob: "jobs"} }},
	} {
		s := surveyOfHash(c.key, c.change)
		answer := s.writer().Explain(*s.Asked)
		if (answer.Steps[0].Kind == StepSearch) != c.isData {
			t.Errorf("%s: %s %s", name, answer.Sentence, flat(answer.Steps...))
		}
	}
}

func TestAttemptsWithAPlainValueAreNoSignThatARecordIsALock(t *testing.T) {
	for name, c := range map[string]struct {
		key                           string
		isRecord, isPlain, isMistaken bool
	}{
		"a record and tokens":  {key: "tides", isRecord: true, isPlain: true, isMistaken: true},
		"a record and records": {key: "tides", isRecord: true},
		"a token and tokens":   {key: "tides", isPlain: true},
		"a lock word":          {key: "tides:locked", isRecord: true, isPlain: true},
	} {
		s := surveyOfHash(c.key, func(_ *scene, r *Run) {
			r.Stored.isRecord = c.isRecord
			r.Samples = map[string]who.Lock{c.key: {FailedAttempts: 9, TriedPlainValue: c.isPlain}}
		})
		answer := s.writer().Explain(*s.Asked)
		saysSo := strings.Contains(string(answer.Sentence), "differs from the plain value")
		if saysSo != c.isMistaken || answer.hasRelease() && c.isMistaken || (answer.Steps[0].Kind == StepRelease) == c.isMistaken {
			t.Errorf("%s: %s %s", name, answer.Sentence, flat(answer.Steps...))
		}
	}
}

func TestTheSearchForARecordsLock(t *testing.T) {
	for name, c := range map[string]struct {
		others     []inspect.Database
		isInURL    bool
		step, gaps string
	}{
		"one database":  {step: "blocks your work: dlock why", gaps: "!database"},
		"no locks seen": {others: []inspect.Database{{Number: 1}}, step: "!--db", gaps: "in database 1"},
		"locks": {
			others: []inspect.Database{{Number: 1}, {Number: 3, Locks: 2}},
			step:   "dlock why --db 3", gaps: "databases 3 (about 2 locks)",
		},
		"a URL": {others: []inspect.Database{{Number: 3, Locks: 2}}, isInURL: true, step: "with /3", gaps: "!/3"},
	} {
		t.Run(name, func(t *testing.T) {
			s := surveyOfHash("order:4", func(s *scene, r *Run) {
				s.Target.Databases = c.others
				r.DatabaseInURL = c.isInURL
			})
			wantIn(t, flat(s.writer().Explain(*s.Asked).Steps...), c.step, "--entry NAME")
			wantIn(t, fmt.Sprint(s.Gaps(s.writer())), c.gaps)
			if !s.IsComplete() {
				t.Error("the answer is incomplete")
			}
		})
	}
}
