package diagnosis

import (
	"strconv"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

var possibleLock = []inspect.Flag{inspect.Perhaps}

func TestKeysWithOnlyALockWordShareOneLine(t *testing.T) {
	s := diagnosistest.New()
	for _, key := range []string{"a_lock", "b_lock", "c_lock", "d_lock", "clock"} {
		s.Add(key, assessment{}).Flags = possibleLock
	}
	for i := range 3 {
		s.Add("app:lock:"+strconv.Itoa(i), assessment{}).Flags = possibleLock
	}
	s.Add("account_lock", assessment{}).Flags = []inspect.Flag{inspect.Data}
	s.Add("new_lock", assessment{Age: young}).Flags = possibleLock
	s.Add("healthy_lock", assessment{Conclusion: inspect.SeemsHealthy}).Flags = possibleLock

	survey := surveyOf(s, 14*time.Second)
	wantIn(t, string(survey.GuessLine(words.Voice{})), "Possible locks: a_lock, app:lock:0 +2, b_lock, c_lock and 2 more")
	wantIn(t, string(survey.Headline()), "Some keys stayed: held locks, or data.", "!No problem")
	if len(survey.Suspects) > 0 || len(surveyOf(s, 14*time.Second, asking("a_lock")).Guesses()) > 0 {
		t.Error("a guess has a row, or a named key is a guess")
	}
}

func TestTheValueOfPossibleDataIsInNoCommand(t *testing.T) {
	for key, a := range map[string]assessment{
		"stamp":   {Status: blocking, Conclusion: inspect.SeemsAbandoned},
		"api_key": {Status: blocking, Conclusion: inspect.SeemsAbandoned, Usual: usual},
		"split":   {Status: split, Conclusion: judge.SeemsFaulty},
	} {
		s := diagnosistest.New()
		l := s.Add(key, a)
		l.Flags = possibleLock
		all := surveyOf(s, 14*time.Second)
		wantIn(t, flat(all.writer().Explain(*all.Problems[0]).Steps...), "!dlock release")
		one := surveyOf(s, 14*time.Second, asking(key))
		steps := flat(one.writer().Explain(*one.Asked).Steps...)
		wantIn(t, steps, "--token "+dialect.Mask(diagnosistest.Token), "!"+diagnosistest.Token)
	}
}

func TestALeakOfPossibleDataOffersOnlyItsMostWantedLock(t *testing.T) {
	s := diagnosistest.New()
	leaked := inspect.Status{Name: inspect.StatusLeaked}
	s.Add("job:1", assessment{Status: inspect.Status{Name: inspect.StatusLeak}, Usual: exceeded}).Flags = possibleLock
	s.Add("job:2", assessment{Status: leaked, Usual: exceeded, Demand: triedOnce}).Flags = possibleLock
	s.Add("job:3", assessment{Status: leaked, Usual: exceeded, Demand: wanted}).Flags = possibleLock
	survey := surveyOf(s, 14*time.Second)
	steps := flat(survey.writer().Explain(*survey.Problems[0]).Steps...)
	wantIn(t, steps, "dlock release job:3 --token ", "--hold expires:", "!--match", "!job:1", "!job:2")
}

func TestALeakOfPossibleDataOffersTheNamedLock(t *testing.T) {
	s := diagnosistest.New()
	leaked := inspect.Status{Name: inspect.StatusLeaked}
	s.Add("job:1", assessment{Status: inspect.Status{Name: inspect.StatusLeak}, Usual: exceeded}).Flags = possibleLock
	s.Add("job:2", assessment{Status: leaked, Usual: exceeded}).Flags = possibleLock
	s.Add("job:3", assessment{Status: leaked, Usual: exceeded, Demand: wanted}).Flags = possibleLock
	leak := *surveyOf(s, 14*time.Second).Problems[0]
	for _, key := range []string{"job:1", "job:2"} {
		steps := flat(surveyOf(s, 14*time.Second, asking(key)).writer().Explain(leak).Steps...)
		wantIn(t, steps, "dlock release "+key+" --token sha256:", "!job:3")
	}
}

func TestAReleaseInItsGroupDoesNotUnmaskPossibleData(t *testing.T) {
	s := diagnosistest.New()
	s.Add("app:7", assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Usual: usual}).Flags = possibleLock
	survey := surveyOf(s, 14*time.Second, asking("app:7"))
	wantIn(t, flat(survey.writer().Explain(*survey.Asked).Steps...), "--token sha256:", "!"+diagnosistest.Token)
}
