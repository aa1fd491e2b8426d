package tui

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab/labtest"
)

// mustShowScene checks the demo's state, and that the screen names the scene and has one tip.
func (s *runningScreen) mustShowScene(at int) {
	s.t.Helper()
	status := s.demo.Status()
	scenes := demo.Scenes(len(status.Nodes))
	if !status.Shows(scenes[at]) {
		s.Fatalf("%q has the mode %s and the faults %+v", scenes[at].Name, status.Mode, status.Faults)
	}
	for _, size := range [][2]int{{80, 24}, {120, 36}} {
		frame := s.checkAt(size[0], size[1])
		watch := fmt.Sprintf("Scene %d of %d: watch the", at+1, len(scenes))
		if !strings.Contains(frame, watch) || strings.Count(frame, "press n  to") != 1 {
			s.Fatalf("%q or its tip is missing:\n%s", watch, frame)
		}
	}
}

func TestRunningDemoGoesThroughItsScenesAndBack(t *testing.T) {
	t.Parallel()
	eachNodeCount(t, func(_ *testing.T, s *runningScreen) {
		count := len(demo.Scenes(len(s.demo.URLs())))
		for at := range count - 1 {
			s.mustShowScene(at)
			s.pressAndPoll("n")
		}
		for at := count - 1; at > 0; at-- {
			s.mustShowScene(at)
			s.pressAndPoll("N")
		}
		s.mustShowScene(0)
	})
}

func TestRunningDemoTipsLeadBackToAScene(t *testing.T) {
	t.Parallel()
	faults := []string{"kill", "pause", "cut"}
	eachNodeCount(t, func(_ *testing.T, s *runningScreen) {
		random := rand.New(rand.NewPCG(1, 2))
		s.eachRound(func() {
			// A scene kills the last nodes, so a fault on the first is never one of its own.
			s.inject(faults[random.IntN(len(faults))], "n1")
			s.pressAndPoll("5")
			s.mustShow("press H  to heal all faults")
			pressed := time.Now()
			s.pressAndPoll("H")
			isOld := func(f demo.ActiveFault) bool { return f.Since.Before(pressed) }
			if slices.ContainsFunc(s.demo.Status().InjectedFaults(), isOld) {
				s.Fatalf("H has left a fault")
			}

			s.mustShow("press n  to")
			s.pressAndPoll("n")
			status := s.demo.Status()
			s.mustShowScene(slices.IndexFunc(demo.Scenes(len(status.Nodes)), status.Shows))
		})
	})
}

func TestRunningSaleLosesAndRegainsItsQuorum(t *testing.T) {
	t.Parallel()
	s := startDemoScreen(t, 5)
	refresh := s.inspectDemo()
	s.must(s.demo.SetScene(t.Context(), demo.Sales[1]))
	s.poll()
	for _, node := range []string{"1", "2", "3"} {
		s.pressAndPoll("F", "k", node)
	}
	refresh()
	s.mustShow("NO QUORUM", "2 nodes remain, but quorum is 3", "press H")
	s.pressAndPoll("H")
	s.mustNotShow("but quorum is 3")
	labtest.Eventually(t, "the end of the alarm", func() bool {
		refresh()
		return !strings.Contains(s.view(), "NO QUORUM")
	})

	if labtest.Quick() {
		return // the sale takes many seconds, so that it can be watched
	}
	labtest.Eventually(t, "the end of the sale", func() bool { return !s.demo.Status().Sale.SoldOut.IsZero() })
	s.poll()
	s.mustShow("exactly 100 phones were sold", "100 sold: CORRECT")
}
