package tui

import (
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
