package tui

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
)

func busyShopScreen(t *testing.T, suspects int) *testScreen {
	t.Helper()
	s := foldedScreen(t, 80, 24, Config{}, shop(1000, 0))
	for second := range 4 {
		snap := shop(1000+40*second, 2)
		snap.At = t0.Add(time.Duration(second) * time.Second)
		snap.Groups = inspect.Groups{{Pattern: "lock:order:*", P50: time.Second}}
		snap.Groups[0].Released = int64(40 * second)
		for _, l := range snap.Locks {
			l.HeldSince = snap.At
		}
		for i := range suspects {
			l := lockOf(fmt.Sprint("lock:order:", 9000+i), "h", inspect.Held, time.Hour)
			l.HeldSince = t0.Add(-5 * time.Minute)
			l.Waiters = inspect.Known(1)
			snap.Locks = append(snap.Locks, &l)
		}
		s.load(snap)
	}
	return s
}

func TestMarkAllCountsTheSuspectsThatItSkips(t *testing.T) {
	t.Parallel()
	s := busyShopScreen(t, 6)
	s.press("M")
	s.mustShow("skipped 3 suspects of a GROUP: mark each with space")
}

func TestMarkAllSkipsTheRunningHoldersBelowAGroup(t *testing.T) {
	t.Parallel()
	s := busyShopScreen(t, 0)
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
