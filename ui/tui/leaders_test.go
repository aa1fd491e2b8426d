package tui

import (
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
)

func TestScreensWithAMissingLeader(t *testing.T) {
	t.Parallel()
	isHealthy := func(l *inspect.Lock) bool { return l.Status().Name == inspect.StatusHeld }
	for name, c := range map[string]struct {
		missingFor time.Duration
		keeps      func(*inspect.Lock) bool
	}{
		"in a deploy":      {20 * time.Second, isHealthy},
		"alone":            {6 * time.Minute, isHealthy},
		"without any lock": {6 * time.Minute, func(*inspect.Lock) bool { return false }},
		"beside problems":  {6 * time.Minute, func(*inspect.Lock) bool { return true }},
	} {
		t.Run(name, func(t *testing.T) {
			snapshot := incident()
			snapshot.Findings = nil
			for i := range snapshot.Target.Nodes {
				snapshot.Target.Nodes[i].State = inspect.NodeUp
			}
			all := snapshot.Locks
			snapshot.Locks = nil
			for _, l := range all {
				if c.keeps(l) {
					snapshot.Locks = append(snapshot.Locks, l)
				}
			}
			since := snapshot.At.Add(-c.missingFor)
			snapshot.Leaders = []inspect.Leadership{{Glob: "lock:scheduler", Stated: 1, MissingSince: since}}

			s := newScreen(t, 80, 24, plain, Config{})
			s.load(snapshot)
			s.mustShow("lock:scheduler")
			golden.RequireEqual(t, s.maskedView()+"\n")
		})
	}
}

// withMissingLeader has other problems too, and more locks than a small screen has rows.
func withMissingLeader() inspect.Snapshot {
	snapshot := incident()
	snapshot.Findings = nil
	for i := range snapshot.Target.Nodes {
		snapshot.Target.Nodes[i].State = inspect.NodeUp
	}
	snapshot.Leaders = []inspect.Leadership{{Glob: "lock:scheduler", Stated: 1, MissingSince: snapshot.At.Add(-6 * time.Minute)}}
	return snapshot
}

func TestAMissingLeaderIsTheFirstRowAndHidesNoLock(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]int{{80, 20}, {80, 24}, {120, 36}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(withMissingLeader())
		s.mustShow("for 6m: start its service", "Start its service, or read its log")
		if strings.Index(s.view(), "start its service") > strings.Index(s.view(), "eu-west") {
			t.Errorf("a lock comes first:\n%s", s.view())
		}

		s.press("down")
		s.mustShow("start its service", "This lock is split")
		s.press("end")
		s.mustShow("start its service", "> ")
	}
}

func TestAMissingLeaderOfAnyDeploymentIsTheFirstRow(t *testing.T) {
	t.Parallel()
	other := withMissingLeader()
	other.Leaders = nil
	s, _ := showing(t, 120, 36, other, withMissingLeader())
	s.mustShow("d1: lock:scheduler  for 6m: start its service", "Start its service, or read its log")
	s.press("end")
	s.mustShow("start its service", "> ")
}
