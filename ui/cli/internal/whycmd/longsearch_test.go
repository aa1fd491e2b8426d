package whycmd

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

type locks = map[string]inspect.Assessment

// searchSurvey is the survey of a search after some seconds, with a part of the lock names scanned.
func searchSurvey(l *longSearch, seconds, percent int, held locks) *diagnosis.Survey {
	s := diagnosistest.New()
	s.Scan = inspect.Progress{Match: s.Scan.Match, Percent: 5, MatchPercent: percent, LockNamesPercent: percent}
	for key, a := range held {
		s.Add(key, a)
	}
	run := diagnosis.Run{Began: now.Add(-ranFor), Traced: ranFor}
	s.At = run.Began.Add(time.Duration(seconds) * time.Second)
	if l.hasBegun.Load() {
		run.MayAlarm = l.mayAlarm
	}
	return diagnosis.NewSurvey(s.Snapshot, run, s.Assess)
}

var standbysWait = inspect.Assessment{Conclusion: inspect.SeemsSuspect, Demand: demand(3, 1)}

func TestOnlyAnUnfinishedScanWithoutAProblemGoesOn(t *testing.T) {
	for name, c := range map[string]struct {
		percent int
		change  func(*diagnosis.Survey)
		held    locks
		want    bool
	}{
		"without a problem":    {percent: 30, held: locks{"leader": standbysWait}, want: true},
		"all names scanned":    {percent: 100},
		"with a problem":       {percent: 30, held: locks{"dead": abandoned}},
		"after a stall":        {percent: 30, change: func(s *diagnosis.Survey) { s.Stalled = true }},
		"with a minority down": {percent: 30, change: func(s *diagnosis.Survey) { s.NodeTrouble = true }, want: true},
		"without SCAN": {change: func(s *diagnosis.Survey) {
			s.Scan.Percent = 0
			s.NodeTrouble = true
		}},
	} {
		l := new(longSearch)
		s := searchSurvey(l, 14, c.percent, c.held)
		if c.change != nil {
			c.change(s)
		}
		if l.isNeeded(s) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestALongerSearchAlarmsOnlyOnWhatItFinds(t *testing.T) {
	type step struct {
		seconds, percent int
		held             locks
	}
	acquiredMeanwhile := stuck
	acquiredMeanwhile.Age.Earliest = now
	justFound := inspect.Assessment{Age: inspect.Age{Latest: now.Add(25 * time.Second)}}
	for name, c := range map[string]struct {
		steps    []step // the search is to end with the last
		problems int
		hasNews  bool
	}{
		"a known leader that renews rarely": {steps: []step{{50, 60, locks{"leader": stuck}}, {70, 100, locks{"leader": stuck}}}},
		"a leader that it finds": {hasNews: true, steps: []step{
			{20, 40, locks{"other": standbysWait}}, {32, 50, locks{"other": standbysWait}},
			{66, 90, locks{"other": stuck}}, {70, 100, locks{"other": stuck}},
		}},
		"a hold that began meanwhile": {hasNews: true, steps: []step{{70, 100, locks{"job": acquiredMeanwhile}}}},
		"a dead lock": {problems: 1, hasNews: true, steps: []step{
			{20, 40, locks{"dead": abandoned}}, {26, 45, locks{"dead": abandoned}}, {32, 50, locks{"dead": abandoned}},
		}},
		"a dead lock at the end": {problems: 1, hasNews: true, steps: []step{{40, 100, locks{"dead": abandoned}}}},
		"an alarm that passes":   {steps: []step{{20, 40, locks{"job": stuck}}, {32, 50, nil}, {60, 100, nil}}},
		"a hold of unknown age at the end": {hasNews: true, steps: []step{
			{40, 100, locks{"cron": justFound}}, {50, 100, locks{"cron": justFound}},
		}},
	} {
		l := new(longSearch)
		l.begin(searchSurvey(l, 14, 30, locks{"leader": standbysWait}))
		var last *diagnosis.Survey
		for i, at := range c.steps {
			last = searchSurvey(l, at.seconds, at.percent, at.held)
			if l.isOver(last) != (i == len(c.steps)-1) {
				t.Errorf("%s: over after %ds: %v", name, at.seconds, l.hasEnded)
			}
		}
		if last.Count() != c.problems || l.hasNews(last) != c.hasNews {
			t.Errorf("%s: %d problems, a second answer: %v", name, last.Count(), l.hasNews(last))
		}
	}
}

func TestTheStepAfterAnUnfinishedScanFinishesIt(t *testing.T) {
	const finish = "To finish the scan of lock names:\n  dlock why --for 90s\n"
	l := new(longSearch)
	s := searchSurvey(l, 14, 30, locks{"leader": standbysWait})
	if !strings.HasSuffix(screen(s), finish) || strings.Contains(screen(s), "dlock why leader") {
		t.Errorf("with --for:\n%s", screen(s))
	}
	l.begin(s)
	if strings.Contains(screen(s), "--for 90s") {
		t.Errorf("as the scan goes on:\n%s", screen(s))
	}

	slow := screen(searchSurvey(new(longSearch), 14, 8, locks{"leader": standbysWait}))
	if !strings.HasSuffix(ostest.UnixCommands(slow), "  dlock ls '*[Ll]ock*'\nTo watch for longer: dlock why --for 1m\n") {
		t.Errorf("with minutes to go:\n%s", slow)
	}

	hung := standbysWait
	hung.OutlastsSimilar = true
	unusual := screen(searchSurvey(new(longSearch), 14, 30, locks{"hung": hung}))
	if !strings.Contains(unusual, "dlock why hung") {
		t.Errorf("with an unusual suspect:\n%s", unusual)
	}
}

func TestTheAnswerAfterTheSearchSaysWhichScanDidNotFinish(t *testing.T) {
	s := searchSurvey(new(longSearch), 35, 100, nil)
	if !strings.Contains(string(s.Headline()), "the scan of all keys did not finish, only that of lock names") {
		t.Error(s.Headline())
	}
}

func TestTheProgressSaysWhatItsPercentageIsOf(t *testing.T) {
	for matchPercent, want := range map[int]string{70: `names with "lock" (52%)`, 40: "matching keys (40%)"} {
		s := searchSurvey(new(longSearch), 21, 52, nil)
		s.Scan.MatchPercent = matchPercent
		got := searchProgress(s)
		if !strings.Contains(got, want) || len(got) >= 80 {
			t.Errorf("want %q in one line, got %q", want, got)
		}
	}
}

func TestAnInterruptedWatchOfTheLocksFoundDoesNotReassure(t *testing.T) {
	s := searchSurvey(new(longSearch), 35, 100, nil)
	s.Interrupted = true
	got := string(searchResult(s, false))
	if strings.Contains(got, "no further lock") || !strings.Contains(got, "interrupted") {
		t.Error(got)
	}
}

func TestARunOfOnePollGivesNoDuration(t *testing.T) {
	for want, run := range map[string]diagnosis.Run{
		"interrupted after its first poll": {Began: now, Interrupted: true},
		"anything after the first poll":    {Began: now, Stalled: true},
	} {
		scene := diagnosistest.New()
		s := diagnosis.NewSurvey(scene.Snapshot, run, scene.Assess)
		got := strings.Join(strings.Fields(screen(s)), " ")
		if !strings.Contains(got, want) || !strings.Contains(got, ", once") || strings.Contains(got, "0.00ms") {
			t.Errorf("want %q in: %s", want, got)
		}
	}
}
