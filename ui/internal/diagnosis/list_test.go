package diagnosis

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestTheOldestOfEqualProblemsComesFirst(t *testing.T) {
	s := diagnosistest.New()
	s.Add("a", assessment{Status: blocking, Demand: inspect.Demand{Waiters: 1, Refused: 16}})
	s.Add("b", assessment{Status: blocking, Demand: inspect.Demand{Waiters: 1, Refused: 15}, Age: longAgo})
	s.Add("c", assessment{Status: blocking, Demand: inspect.Demand{Waiters: 1, Refused: 14}, Age: heldFor(time.Hour)})
	s.Add("d", assessment{Status: blocking, Demand: wanted})
	wantIn(t, keysOf(surveyOf(s, 14*time.Second).Problems), "d c b a")
}

func TestSuspectsHaveOneOrderWhateverOrderTheyAreFoundIn(t *testing.T) {
	const suspect = inspect.SeemsSuspect
	s := diagnosistest.New()
	s.Add("dead", assessment{Conclusion: suspect, OutlastsSimilar: true, Demand: triedOnce})
	s.Add("hung", assessment{Conclusion: suspect, OutlastsSimilar: true, Demand: wanted, Holder: renews})
	s.Add("not-seen-to-renew", assessment{Conclusion: suspect, Demand: wanted})
	s.Add("unwanted", assessment{Age: heldFor(time.Hour)})
	s.Add("young", assessment{Conclusion: suspect, Demand: wanted, Age: heldFor(20 * time.Second)})
	for i := range 5 {
		s.Add(fmt.Sprint("daily:", i), assessment{Age: heldFor(2 * time.Hour)})
	}
	s.Add("leader", assessment{Conclusion: inspect.SeemsLeader, Holder: renews, Demand: inspect.Demand{Refused: 999}})

	want := keysOf(surveyOf(s, 14*time.Second).Suspects)
	wantIn(t, want, "dead hung not-seen-to-renew unwanted young daily:0 daily:1 daily:2 daily:3 daily:4 leader")
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		random.Shuffle(len(s.Locks), reflect.Swapper(s.Locks))
		got := keysOf(surveyOf(s, 14*time.Second).Suspects)
		if got != want {
			t.Fatal(got)
		}
	}
}

func TestARowNamesItsHolder(t *testing.T) {
	for want, holder := range map[string]inspect.Liveness{
		"web-1":           renews,
		"web-1 (idle)":    {Idle: true},
		"web-1 (stopped)": {Renewal: inspect.RenewalStopped},
	} {
		s := diagnosistest.New()
		l := s.Add("nightly", assessment{Conclusion: inspect.SeemsSuspect, Holder: holder, Demand: wanted})
		l.Owners[0].Name = "web-1"
		survey := surveyOf(s, 14*time.Second)
		got := survey.suspectList(3, 0).Rows[0].Holder
		if string(got) != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestATimeFromAnotherDayHasItsDate(t *testing.T) {
	for want, age := range map[string]time.Duration{"00:20": 3 * time.Hour, "Mar 1 23:20": 4 * time.Hour} {
		s := diagnosistest.New()
		s.Add("nightly", assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Age: heldFor(age)})
		survey := surveyOf(s, 14*time.Second)
		wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Problems[0])), "since "+want+":00", "the job from "+want)
	}
}

func TestALongReportIsOneQuietRow(t *testing.T) {
	const key = "shop/transaction:3/9"
	s := diagnosistest.New()
	l := s.Add(key, assessment{Holder: inspect.Liveness{Active: true}, Demand: unwanted, InOldTransaction: true})
	l.Kind = dialect.Object
	inPostgres(s, l)
	all := surveyOf(s, 14*time.Second)
	if all.Count() != 0 || !all.IsComplete() || len(all.Suspects) != 1 || all.Suspects[0].Kind() != "quiet" {
		t.Fatalf("%d problems, suspects %+v", all.Count(), all.Suspects)
	}
	wantIn(t, fmt.Sprint(all.suspectList(3, 0)), "still held", "!not renewed")
	named := surveyOf(s, 14*time.Second, asking(key))
	wantIn(t, fmt.Sprint(named.writer().Explain(*named.Asked)), "long-running", "making progress", "!dlock release")
}

func TestAMaskedHolderIsShownAsInAList(t *testing.T) {
	masked := dialect.Mask("web-3:41872")
	s := diagnosistest.New()
	s.Add("nightly", assessment{}).Owners[0].Token = masked
	survey := surveyOf(s, 14*time.Second)
	wantIn(t, string(survey.suspectList(3, 0).Rows[0].Holder), masked)
	wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Suspects[0]).Evidence), "holder "+masked)
}

func TestStarvationCountsTheAttemptsOfAllHolds(t *testing.T) {
	s := diagnosistest.New()
	l := s.Add("sync", assessment{Conclusion: inspect.SeemsSuspect, Demand: triedOnce, SoleWinner: "10.0.0.7"})
	l.TraceResult = &inspect.TraceResult{At: now, For: 14 * time.Second, Acquisitions: 72, FailedAttempts: 28}
	survey := surveyOf(s, 14*time.Second)
	wantIn(t, fmt.Sprint(survey.suspectList(3, 0).Rows), "last: 10.0.0.7", "28 in 14s")
	wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Suspects[0]).Evidence), "28 attempts refused in 14s")
}

func TestAQueueBehindARenewedLockGetsNoAllClear(t *testing.T) {
	queued := inspect.Demand{Waiters: 4, Queued: true, Sight: inspect.SightAll}
	for _, c := range []struct {
		demand     inspect.Demand
		kind, want string
	}{
		{queued, "", "!No problem"},
		{queued, dialect.Election, "No cause was found"},
		{wanted, "", "No cause was found"},
	} {
		s := diagnosistest.New()
		s.Add("lock:a", assessment{Conclusion: inspect.SeemsLeader, Holder: renews, Demand: c.demand}).Kind = c.kind
		wantIn(t, string(surveyOf(s, 14*time.Second).Headline()), c.want)
	}
}
