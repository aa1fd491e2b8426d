package tui

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/tui/internal/screen"
)

// demoStuck has the mail lock stuck for longer than the demo remembers visits.
func demoStuck() demo.Status {
	s := demoWell()
	for i := range s.Nodes {
		s.Nodes[i].Addr = fmt.Sprint("127.0.0.1:", 20001+i)
	}
	s.Stuck = demo.StuckLock{
		Worker: "worker-4", Resource: mailLock, TTL: time.Hour, Injected: secondsAgo(23), Since: secondsAgo(22),
	}
	s.Stuck.Token = workerToken("worker-4")
	s.Faults = []demo.ActiveFault{{Name: "stuck", Target: s.Stuck.Worker, Since: s.Stuck.Injected}}
	s.Inside = nil
	s.Workers[3].State = demo.Crashed
	s.Holds[mailLock] = demo.Hold{Holder: "worker-4", Until: secondsAgo(-3000.9), Votes: allVote(demo.VoteHolder)}
	return s
}

// flagStuck gives the screen a snapshot in which the inspector has flagged the stuck lock.
func (s *testScreen) flagStuck() {
	snap := snapshotOf(demoStuck())
	for _, l := range snap.Locks {
		if l.Resource == mailLock {
			l.Flags = append(l.Flags, inspect.Stuck)
		}
	}
	s.source.snap = snap
	s.load(snap)
}

func TestTheStuckLockIsOneKeyAwayAtEverySize(t *testing.T) {
	for _, w := range []int{screen.MinWidth, 80, 100, 160} {
		for _, h := range []int{screen.MinHeight, 10, 12, 15, 16, 20, 24, 36} {
			s, l := demoScreen(t, w, h, demoWell())
			s.mustShow("to get a lock stuck", "HELD", "worker-", "●")
			s.press("b")
			if len(l.did) != 1 || !strings.HasPrefix(l.did[0], "stuck holder") || s.app.view != viewLocks {
				t.Fatalf("b did %q, and shows the view %s", l.did, s.app.view.name())
			}

			s.showDemo(l, demoStuck())
			s.mustShow("flags a hold after", "esc explanation")
			if s.app.subject().ID.Key != l.status.Stuck.Key() {
				t.Errorf("%s is selected", s.app.subject().ID.Key)
			}
			s.flagStuck()
			s.mustShow("Press X to release it", "mail:dige", "50m00s")
			s.press("X")
			s.mustShow("Force-release", mailLock)
		}
	}
}

func TestTheCommandsForASecondTerminalCanBePasted(t *testing.T) {
	commands := regexp.MustCompile(`export DLOCK_NODES='(127\.0\.0\.1:2000\d\s*){5}' DLOCK_STUCK_AFTER=\d+s;\s+dlock why\s`)
	if ostest.Windows {
		commands = regexp.MustCompile(`\$env:DLOCK_NODES='(127\.0\.0\.1:2000\d\s*){5}';\s+\$env:DLOCK_STUCK_AFTER='\d+s';\s+dlock why\s`)
	}
	for _, size := range [][2]int{{80, 24}, {100, 24}, {120, 36}, {160, 12}} {
		s, _ := demoScreen(t, size[0], size[1], demoStuck())
		s.flagStuck()
		s.mustShow("Only the demo knows that its holder is dead.")
		if size[0] >= 100 {
			s.mustShow("$ to use a second terminal")
		}
		s.mustNotShow("DLOCK_NODES")
		s.press("$")
		if !commands.MatchString(s.view()) {
			t.Errorf("no commands on:\n%s", s.view())
		}
		s.press("$")
		s.mustNotShow("DLOCK_NODES")
	}
}

func TestTheGuideFollowsTheQueue(t *testing.T) {
	s, l := demoScreen(t, 80, 25, demoStuck())
	s.flagStuck()
	s.mustShow("3 waiting.", "━ worker-4, crashed ━")
	for _, key := range []string{"down", "esc"} {
		s.press(key)
		s.mustShow("Select it")
	}

	l.status.Stuck.Ended = secondsAgo(3) // before worker-6 came
	l.status.Stuck.Queued = 2
	l.status.Stuck.Next = "worker-3"
	l.status.Workers[2].State = demo.Working
	s.tick()
	s.mustShow("worker-4's lock was removed and worker-3 was next; 1 of 2 still queued.", "does not stop the holder")
	l.status.Workers[7].State = demo.Working
	s.tick()
	s.mustShow("the old queue has drained.")

	s.now = s.now.Add(outcomeTime)
	s.tick()
	s.mustShow("Explanation")
}

func TestTheGuideOffersNoReleaseWithoutAQuorum(t *testing.T) {
	for _, key := range []string{"1", "enter"} {
		s, l := demoScreen(t, 80, 24, demoStuck())
		s.press(key)
		for i := range 3 {
			l.status.Nodes[i].State = lab.Down
			s.tick()
			if strings.Contains(s.view(), "No quorum, so it cannot be released. Press F") != (i == 2) {
				t.Errorf("with %d nodes down:\n%s", i+1, s.view())
			}
		}
	}
}

func TestTheGuideSaysHowTheLockEndedAndWhatFollows(t *testing.T) {
	for _, c := range []struct {
		expired, lost   bool
		outcome, lesson string
	}{
		{outcome: "lock was removed", lesson: "A release does not stop"},
		{expired: true, outcome: "lock expired", lesson: "for the whole TTL"},
		{lost: true, outcome: "lock was lost", lesson: "not a release"},
	} {
		s, l := demoScreen(t, 80, 24, demoStuck())
		s.press("1")
		l.status.Stuck.Ended = secondsAgo(1)
		l.status.Stuck.Expired = c.expired
		l.status.Stuck.Lost = c.lost
		s.tick()
		s.mustShow(c.outcome, c.lesson, "worker-4 restarts now.", "esc explanation")
		s.press("esc")
		s.mustNotShow(c.outcome)
	}
}

func TestTheKeysOfTheStuckLockSayWhatTheyNeed(t *testing.T) {
	s, _ := demoScreen(t, 80, 24, demoWell())
	s.press("$")
	s.mustShow("no lock is stuck; press b")

	s = newScreen(t, 80, 24, plain, Config{Lab: &fakeLab{status: demoStuck()}, ReadOnly: "--read-only"})
	s.flagStuck()
	s.tick()
	s.press("X")
	s.mustShow("release is disabled", "press H to heal it")
}

func TestALockGetsStuckInEveryMode(t *testing.T) {
	for _, m := range demo.Modes {
		s, l := demoScreen(t, 80, 24, demoWith(func(s *demo.Status) { s.Mode = m.Mode }))
		s.press("b")
		want := "mode redlock, stuck holder"
		if m.Mode.CanGetStuck() {
			want = "stuck holder"
		}
		if strings.Join(l.did, ", ") != want {
			t.Errorf("in the mode %s, b did %q", m.Mode, l.did)
		}
	}
}

func TestTheStuckLockWaitsForAChangeOfMode(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoWell())
	change := s.app.keys.named("next-scene").press(s.app)
	s.press("b")
	l.status.Mode = demo.None
	s.run(change)
	if strings.Join(l.did, ", ") != "scene stuck lock, mode redlock, stuck holder" {
		t.Errorf("n and b did %q", l.did)
	}
}

func TestTheKeysOfTheDemoLeaveAMenuThatDoesNotUseThem(t *testing.T) {
	for keys, want := range map[string]string{
		"c b":     "stuck holder",
		"c n":     "scene stuck lock",
		"F b":     "stuck holder",
		"F n":     "scene stuck lock",
		"c F k 1": "kill n1",
		"F k n 1": "kill n1",
	} {
		s, l := demoScreen(t, 80, 24, demoWell())
		s.press(strings.Fields(keys)...)
		if strings.Join(l.did, ", ") != want {
			t.Errorf("%s did %q, want %q", keys, l.did, want)
		}
	}
}

func TestTheKeysOfTheDemoMeanTheSameOnAllItsScreens(t *testing.T) {
	for _, way := range []string{"5", "1", "1 g enter", "2", "3", "4"} {
		for key, want := range map[string]struct{ did, shown string }{
			"b": {did: "stuck holder", shown: "HOLDER"},
			"n": {did: "scene stuck lock"},
			"c": {shown: "Example failures"},
			"4": {shown: "Findings"},
		} {
			s, l := demoScreen(t, 120, 36, demoWell())
			s.press(strings.Fields(way)...)
			l.did = nil
			s.press(key)
			s.mustShow(want.shown)
			if !strings.HasPrefix(strings.Join(l.did, ", "), want.did) {
				t.Errorf("%s after %s did %q, want %q", key, way, l.did, want.did)
			}
			s.press("esc")
			if s.app.view != viewLocks {
				t.Errorf("esc after %s %s shows the view %s", way, key, s.app.view.name())
			}
		}
	}
}

func TestThePanelDoesNotReassureWhileTheGuideReportsACrash(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {120, 36}} {
		s, _ := demoScreen(t, size[0], size[1], demoStuck())
		s.press("1")
		s.mustShow("worker-4 crashed", "too early to tell", "WAITERS")
		s.mustNotShow("healthy", "No action", "Events")
		if s.app.lay.Footer != 3 {
			t.Errorf("the guide has %d lines:\n%s", s.app.lay.Footer, s.view())
		}
	}
}

func TestActionsWhoseKeysTheDemoTakesCanBeTyped(t *testing.T) {
	s, _ := demoScreen(t, 120, 100, demoWell())
	s.press("1", "?")
	s.mustShow(":dismiss", ":next-trouble next problem", ":next-db")
	s.press("esc")
	for _, name := range []string{"dismiss", "next-trouble", "next-db"} {
		s.app.runLine(name)
		s.tick()
		s.mustNotShow("unknown command", "is not available here")
	}

	snap := sampledLock(nil)
	lost := snap.Locks[0]
	lost.ID.Key = "lock:payout"
	lost.Resource = "payout"
	lost.State = inspect.Expired
	lost.GoneAt = ago(time.Minute)
	loss := inspect.Event{At: lost.GoneAt, Kind: inspect.Released, Key: lost.ID.Key, Reason: &inspect.Reason{Cause: judge.CauseLost}}
	lost.History = []inspect.Event{loss}
	s.load(snap)
	s.press("j")
	s.mustShow("payout", ":dismiss")
	s.press(strings.Fields(": d i s m i s s enter")...)
	s.load(snap)
	s.mustNotShow("payout")
}
