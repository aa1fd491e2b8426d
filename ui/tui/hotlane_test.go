package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

func TestALaneKeepsTheTimeInWhichItsLockWasHot(t *testing.T) {
	t.Parallel()
	const hotFor = 20
	s := newScreen(t, 120, 36, plain, Config{})
	events := []inspect.Event{{At: t0, Kind: inspect.HandedOver, Key: "lock:a", Reason: &inspect.Reason{Cause: judge.CauseHot}}}
	for second := range hotFor + 1 {
		s.now = t0.Add(time.Duration(second) * time.Second)
		l := plainLock("lock:a", "h", time.Hour)
		l.HeldSince = s.now
		if second < hotFor {
			l.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
		} else {
			events = append(events, inspect.Event{At: s.now, Kind: inspect.Taken, Key: "lock:a", Token: l.Owners[0].Token})
		}
		snap := onNodes(1, l)
		snap.At, snap.Interval, snap.Events = s.now, time.Second, events
		s.load(snap)
	}
	busy := strings.Repeat("╍", 15) // 20 s on an axis of 2 minutes
	s.mustShow(busy)
	s.press("g", "enter")
	s.mustShow("Details: ", busy)
}
