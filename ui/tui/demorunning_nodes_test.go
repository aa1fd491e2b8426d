package tui

import (
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
)

func TestRunningDemoIsDrawnWithAnyNumberOfMissingNodes(t *testing.T) {
	t.Parallel()
	faults := labtest.Size([]string{"kill"}, []string{"kill", "pause", "cut", "empty", "slow"})
	// Each state is drawn after the next of these keys.
	keys := []struct{ open, close string }{
		{"", ""}, {"5", "1"}, {"down", "up"}, {"F", "esc"}, {"F k", "esc esc"}, {"m", "esc"}, {"z", "z"},
	}
	eachNodeCount(t, func(t *testing.T, s *runningScreen) {
		states := 0
		s.eachRound(func() {
			round := s.history
			for _, fault := range faults {
				s.history = round
				status := s.demo.Status()
				nodes := status.Voters()
				if len(nodes) == 0 {
					nodes = status.Nodes[:1]
				}
				for _, n := range nodes {
					s.inject(fault, n.Name)
					k := keys[states%len(keys)]
					states++
					s.pressAndPoll(strings.Fields(k.open)...)
					for range labtest.Size(2, 4) {
						s.checkNextSize()
					}
					s.pressAndPoll(strings.Fields(k.close)...)
				}
				s.must(s.demo.HealAll(t.Context()))
			}
		})
	})
}
