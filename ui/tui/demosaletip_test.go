package tui

import (
	"testing"

	"dlock/demo"
)

func TestDemoOffersTheStuckLockFirstAtEverySize(t *testing.T) {
	for _, size := range [][2]int{{60, 16}, {80, 20}, {80, 24}, {100, 24}, {100, 30}, {120, 36}, {200, 55}} {
		s, _ := demoScreen(t, size[0], size[1], demoWell())
		s.mustShow("press n  to get a lock stuck")
		if size[1] >= 24 {
			s.mustShow("Scene 1 of 8", "c examples")
		}
	}
}

func TestTheLockOfASaleIsOneKeyAway(t *testing.T) {
	status := demoSale(3)
	letIn(&status, 4, 0, 0.1, 0.9)
	for i := range 3 {
		status.Workers[i].State, status.Workers[i].Resource = demo.Waiting, status.Locks[0]
		status.Workers[i].Since = secondsAgo(float64(3 - i))
	}
	for _, size := range [][2]int{{80, 24}, {100, 24}, {100, 30}, {120, 36}} {
		s, _ := demoScreen(t, size[0], size[1], status)
		s.mustShow("3 clients waiting", "120 sold: OVERSOLD", "fencing can.", "press n", "[1] locks")
		if size[0] == 80 {
			s.mustShow("●●●●●", "ACCEPTED")
		}
		s.press("1")
		s.mustShow("sale:phone:1", "worker-4", "WAITERS", "▮▮▮", "esc demo")
	}
}
