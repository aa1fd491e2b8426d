package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAListOfSuspectsBeginsWithWhatWasSeen(t *testing.T) {
	quiet := assessment{Age: longAgo, Demand: unwanted}
	awaited := assessment{Conclusion: inspect.SeemsSuspect, Age: longAgo, Demand: wanted}
	slow := assessment{Conclusion: inspect.SeemsSuspect, Age: longAgo, Usual: exceeded, Holder: renews}
	leader := assessment{Conclusion: inspect.SeemsLeader, Holder: renews, Demand: wanted}
	const besideLeader = "Clients want 1 lock and do not get it, and dlock cannot see whether its holder is alive. " +
		"1 other lock is renewed, as by a leader or a long job."
	const slowBesideLeader = "1 lock may be stuck, and dlock cannot see whether its holder is making progress. " +
		"1 other lock is renewed, as by a leader or a long job."
	for want, locks := range map[string][]assessment{
		"1 lock stayed held, and dlock cannot see whether its holder is alive.":                    {quiet},
		"2 locks stayed held, and dlock cannot see whether their holders are alive.":               {quiet, quiet},
		"Clients want 1 lock and do not get it, and dlock cannot see whether its holder is alive.": {awaited},
		"2 locks may be stuck, and dlock cannot see whether their holders are making progress.":    {slow, quiet},
		besideLeader:     {awaited, leader},
		slowBesideLeader: {slow, leader},
	} {
		s := diagnosistest.New()
		for i, a := range locks {
			s.Add(fmt.Sprint("lock:", i), a)
		}
		got := surveyOf(s, 14*time.Second).Headline()
		if string(got) != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestLeadersAndPossibleLocksAreNotPresentedAsTheCause(t *testing.T) {
	const noCause = "No cause was found in 14s. "
	leader := func(s *scene) {
		s.Add("leader", assessment{Conclusion: inspect.SeemsLeader, Holder: renews, Demand: wanted})
	}
	possible := func(s *scene) { addWithoutTTL(s, "dict_lock", 2*time.Hour, inspect.Perhaps) }
	quiet := func(s *scene) { s.Add("lock:export", assessment{Demand: unwanted}) }
	unscanned := func(s *scene) { s.Scan.Passes = 0 }
	for name, c := range map[string]struct {
		stage  []func(*scene)
		begins string
	}{
		"a leader":                {[]func(*scene){leader}, noCause + "1 lock is renewed"},
		"a possible lock":         {[]func(*scene){possible}, noCause},
		"both":                    {[]func(*scene){leader, possible}, noCause},
		"a lock without renewals": {[]func(*scene){leader, quiet}, "2 locks stayed held"},
		"a leader and a gap":      {[]func(*scene){leader, unscanned}, noCause + "dlock cannot tell"},
		"a possible lock, a gap":  {[]func(*scene){possible, unscanned}, "dlock cannot tell"},
	} {
		s := diagnosistest.New()
		for _, stage := range c.stage {
			stage(s)
		}
		got := string(surveyOf(s, 14*time.Second).Headline())
		if !strings.HasPrefix(got, c.begins) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestALockThatWasJustReleasedHasNotStayedHeld(t *testing.T) {
	for _, holder := range []inspect.Liveness{{}, renews} {
		for _, demand := range []inspect.Demand{unwanted, wanted} {
			a := assessment{Holder: holder, Demand: demand, JustReleased: true}
			if demand.Any() {
				a.Conclusion = inspect.SeemsSuspect
			}
			scene := diagnosistest.New()
			scene.Add("customer:7", a)
			wantIn(t, string(surveyOf(scene, 15*time.Second).Headline()), "!stayed held", "!leader")
		}
	}
}
