package tui

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestMarkAllSkipsTheRunningHoldersBelowAGroup(t *testing.T) {
	t.Parallel()
	s := foldedScreen(t, 80, 24, Config{}, shop(1000, 0))
	for second := range 4 {
		snap := shop(1000+40*second, 2)
		snap.At = t0.Add(time.Duration(second) * time.Second)
		snap.Groups = inspect.Groups{{Pattern: "lock:order:*", P50: time.Second}}
		snap.Groups[0].Released = int64(40 * second)
		for _, l := range snap.Locks {
			l.HeldSince = snap.At
		}
		s.load(snap)
	}
	s.press("M")
	s.mustShow("GROUP", "order:1122", "3 locks marked", "open it with enter")

	s.press("M")
	for range s.app.locks.Rows {
		if s.app.locks.SelectedGroup() == nil {
			s.press("down")
		}
	}
	s.press("enter", "M")
	s.mustShow("40 locks marked")
}
