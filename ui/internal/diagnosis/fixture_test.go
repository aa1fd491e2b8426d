package diagnosis

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

type scene = diagnosistest.Scene

var now = diagnosistest.Now

// surveyOf is the survey after a traced run of a length.
func surveyOf(s *scene, length time.Duration, change ...func(*Run)) *Survey {
	run := Run{Began: now.Add(-length), Traced: length}
	for _, apply := range change {
		apply(&run)
	}
	return NewSurvey(s.Snapshot, run, s.Assess)
}

func asking(key string) func(*Run) { return func(r *Run) { r.Keys = []string{key} } }

func untraced(r *Run) { r.Traced, r.NoTrace = 0, "the server does not support MONITOR" }

func (s *Survey) writer() Writer { return s.Writer(words.Voice{}, cmdline.Access{}) }

func (s *Survey) suspectList(few, spare int) List {
	return s.SuspectList(s.writer(), s.Alike(s.Suspects), few, spare)
}

// flat has the advice of the steps, each followed by its commands.
func flat(steps ...Step) string {
	var all []string
	for _, s := range steps {
		all = append(all, string(s.Text()))
		for _, command := range s.Commands {
			all = append(all, string(command))
		}
	}
	return strings.Join(all, " ")
}

// wantIn checks that a text has each phrase, or lacks it if the phrase begins with "!".
func wantIn(t *testing.T, got string, phrases ...string) {
	t.Helper()
	for _, phrase := range phrases {
		bare, unwanted := strings.CutPrefix(phrase, "!")
		if ostest.Contains(got, bare) == unwanted {
			t.Errorf("want %q in: %s", phrase, got)
		}
	}
}

var (
	blocking         = inspect.Status{Name: inspect.StatusBlocking}
	mayBlock         = inspect.Status{Name: inspect.StatusBlocking, Unconfirmed: true}
	split            = inspect.Status{Name: inspect.StatusSplit}
	wanted           = inspect.Demand{Waiters: 3, Refused: 31, Hosts: 3, Sight: inspect.SightAll}
	triedOnce        = inspect.Demand{Refused: 1, Hosts: 1, Sight: inspect.SightAll}
	unwanted         = inspect.Demand{Sight: inspect.SightAll}
	renews           = inspect.Liveness{Renewal: inspect.RenewalOnTime, Quiet: 2 * time.Second}
	renewedByWaiters = inspect.Liveness{Renewal: inspect.RenewalOnTime, RenewedByWaiters: true}
	usual            = inspect.Usual{Known: true, P50: 200 * time.Millisecond, Longest: time.Second, Released: 40}
	exceeded         = inspect.Usual{Known: true, P50: 200 * time.Millisecond, Longest: time.Second, Released: 40, Exceeded: true}
	longAgo          = inspect.Age{Estimated: now.Add(-20 * time.Minute)}
	young            = inspect.Age{Earliest: now.Add(-time.Second), Latest: now.Add(-time.Second)}
)
