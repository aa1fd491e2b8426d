package diagnosis

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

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

func TestARecordYieldsOnlyToItsOwnLockThatMayBeStuck(t *testing.T) {
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted}
	healthy := assessment{Conclusion: inspect.SeemsHealthy, Age: young}
	leader := assessment{Conclusion: inspect.SeemsLeader, Holder: renews, Demand: wanted}
	for name, c := range map[string]struct {
		lock string
		assessment
		keepsKey, yields bool
		problems         int
	}{
		"a dead lock":      {lock: "lock:order:4", assessment: dead, yields: true, problems: 1},
		"a quiet lock":     {lock: "lock:{order:4}", assessment: assessment{Age: longAgo}, yields: true},
		"a healthy lock":   {lock: "lock:order:4", assessment: healthy},
		"a leader":         {lock: "lock:order:4", assessment: leader},
		"another word":     {lock: "order:4:mutex", assessment: dead},
		"another resource": {lock: "lock:crm:order:4", assessment: dead},
		"a picked entry":   {lock: "lock:order:4", assessment: dead, keepsKey: true},
	} {
		t.Run(name, func(t *testing.T) {
			scene := diagnosistest.New()
			scene.Add("order:4", assessment{}).Flags = []inspect.Flag{inspect.Data}
			scene.Add(c.lock, c.assessment)
			scene.Add("lock:order:42", dead)
			s := surveyOf(scene, 14*time.Second, asking("order:4"), func(r *Run) { r.KeepsStoredKey = c.keepsKey })
			s = s.ByName(func(string) time.Time { return time.Time{} })

			if yields := s.Asked.Lock.ID.Key == c.lock; yields != c.yields || s.Count() != c.problems {
				t.Errorf("the answer is about %s, with %d problems", s.Asked.Lock.ID.Key, s.Count())
			}
			if c.yields {
				wantIn(t, string(s.MatchSentence(words.Voice{})), "order:4 looks like data")
			} else {
				wantIn(t, flat(s.WithSameName(s.writer(), nil)...), "dlock why "+c.lock, "!order:42")
			}
		})
	}
}

func TestAListOfMatchesClaimsNoMoreThanWasSeen(t *testing.T) {
	overrun := func(isUnconfirmed bool) []inspect.Finding {
		return []inspect.Finding{{ID: evidence.FindingOverrun, Unconfirmed: isUnconfirmed}}
	}
	for want, c := range map[text.Safe]struct {
		ending   trace.Ending
		findings []inspect.Finding
	}{
		"FREE":     {trace.Released, nil},
		"EXPIRED":  {trace.Expired, nil},
		"OVERRUN?": {trace.Released, overrun(true)},
		"OVERRUN":  {trace.Expired, overrun(false)},
	} {
		s := surveyByName(assessment{Status: inspect.Status{Name: inspect.StatusExpired}}, func(s *scene, _ *Run) {
			l := s.Locks[1]
			l.State = inspect.Expired
			l.Findings = c.findings
			l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: c.ending, End: now}}}
		})
		if got := s.MatchList(s.writer()).Rows[0].Status; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAnAnswerByNameDoesNotDenyClientsThatPoll(t *testing.T) {
	survey := surveyByName(assessment{Demand: unwanted}, func(*scene, *Run) {})
	answer := fmt.Sprint(survey.writer().Explain(*survey.Asked))
	wantIn(t, answer, "no attempt seen in 14s; give the whole key", "!none seen", "!seen to wait")

	s := diagnosistest.New()
	s.Add("lock:order:4", assessment{Demand: unwanted})
	survey = surveyOf(s, 14*time.Second, asking("lock:order:4"))
	wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked)), "none seen in 14s", "seen to wait")
}

func TestALockWithoutASeparatorAnswersOnlyIfNoOtherHasTheName(t *testing.T) {
	const name = "order:4"
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted}
	healthy := assessment{Conclusion: inspect.SeemsHealthy, Age: young}
	type locks map[string]assessment
	for title, c := range map[string]struct {
		locks
		flags []inspect.Flag
		// The answer is about these keys if the name is no key, and if it is a record's.
		ifMissing, ifRecord string
		problems            int
	}{
		"dead":     {locks{"_lockorder:4": dead}, nil, "_lockorder:4", "_lockorder:4", 1},
		"healthy":  {locks{"_lockorder:4": healthy}, nil, "_lockorder:4", name, 0},
		"data":     {locks{"_lockorder:4": {}}, []inspect.Flag{inspect.Data}, name, name, 0},
		"mayBlock": {locks{"_lockorder:4": {Age: longAgo}}, []inspect.Flag{inspect.Perhaps}, name, name, 0},
		"suffix":   {locks{"order:4lock": dead}, nil, name, name, 0},

		"beside a healthy lock": {locks{"lockorder:4": dead, "lock:order:4": healthy}, nil, "lock:order:4", name, 0},
		"beside a dead lock":    {locks{"lockorder:4": dead, "lock:order:4": dead}, nil, "lock:order:4", "lock:order:4", 1},
	} {
		for isRecord, want := range map[bool]string{false: c.ifMissing, true: c.ifRecord} {
			scene := diagnosistest.New()
			typed := scene.Add(name, assessment{})
			if isRecord {
				typed.Flags = []inspect.Flag{inspect.Data}
			} else {
				typed.State = inspect.Expired
			}
			for key, a := range c.locks {
				scene.Add(key, a).Flags = c.flags
			}
			s := surveyOf(scene, 14*time.Second, asking(name)).ByName(func(string) time.Time { return time.Time{} })
			if s.Asked.Lock.ID.Key != want || s.Count() != c.problems {
				t.Errorf("%s, record %v: about %s, with %d problems", title, isRecord, s.Asked.Lock.ID.Key, s.Count())
			}
		}
	}
}

func TestAnUnrelatedLockWithTheNameDoesNotHideOneWithoutASeparator(t *testing.T) {
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted}
	healthy := assessment{Conclusion: inspect.SeemsHealthy, Age: young, Hold: inspect.Status{Name: inspect.StatusHeld}}
	survey := func(joined assessment, change func(typed *inspect.Lock)) *Survey {
		scene := diagnosistest.New()
		change(scene.Add("import", assessment{}))
		scene.Add("_lockimport", joined)
		scene.Add("lock:crm:import", healthy)
		return surveyOf(scene, 14*time.Second, asking("import")).ByName(func(string) time.Time { return time.Time{} })
	}
	isRecord := func(l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Data} }
	isMissing := func(l *inspect.Lock) { l.State = inspect.Expired }

	if s := survey(dead, isRecord); s.Asked.Lock.ID.Key != "_lockimport" || s.Count() != 1 {
		t.Errorf("a record: about %s, with %d problems", s.Asked.Lock.ID.Key, s.Count())
	}
	s := survey(dead, isMissing)
	if s.Asked.Lock.ID.Key != "lock:crm:import" || s.Count() != 0 {
		t.Errorf("no key: about %s, with %d problems", s.Asked.Lock.ID.Key, s.Count())
	}
	wantIn(t, flat(s.OtherKeys(s.writer())), "has that name too: _lockimport. It may be stuck.", "dlock why _lockimport")
	s = survey(healthy, isMissing)
	wantIn(t, flat(s.OtherKeys(s.writer())), "_lockimport", "!stuck")
}

func TestALockWithoutASeparatorDoesNotEndTheSearch(t *testing.T) {
	for key, goesOn := range map[string]bool{"lockorder:4": true, "app:lock:order:4": false} {
		s := surveyByName(assessment{}, func(s *scene, _ *Run) {
			s.Locks[1].ID.Key = key
			s.Scan.Passes = 0
		})
		readsUsualKeys := slices.Contains(s.UnscannedLockKeys(), "lock:order:4")
		if len(s.Matches) != 1 || s.SeeksScannedLock() != goesOn || readsUsualKeys != goesOn {
			t.Errorf("%s: %d matches, unscanned keys %q", key, len(s.Matches), s.UnscannedLockKeys())
		}
	}
}
