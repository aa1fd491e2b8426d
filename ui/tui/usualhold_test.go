package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestThePanelAndTheDetailsHaveOneUsualHoldTime(t *testing.T) {
	t.Parallel()
	const ofKey = "the previous 3 acquisitions lasted 4.9s on average"
	for name, c := range map[string]struct{ released, refused int }{
		"a wanted lock":           {released: 6, refused: 30},
		"a lock without waiters":  {released: 6},
		"a group with few holds":  {released: 2, refused: 30},
		"few holds, and no waits": {released: 2},
		"no group":                {refused: 30},
	} {
		l := plainLock("lock:a", "h", time.Hour)
		l.HeldSince = ago(20 * time.Second)
		l.Refused = c.refused
		l.TraceResult = &inspect.TraceResult{At: t0, FailedAttempts: c.refused}
		l.Findings = []inspect.Finding{{ID: evidence.FindingHeldLong, Severity: inspect.Low, Text: ofKey}}
		snap := onNodes(1, l)
		if c.released > 0 {
			snap.Groups = inspect.Groups{{Pattern: "lock:a", P50: 7 * time.Second}}
			snap.Groups[0].Released = int64(c.released)
			snap.Groups[0].Longest = 8 * time.Second
			snap.Groups[0].LongestAt = t0
		}
		s := newScreen(t, 200, 50, plain, Config{})
		s.load(snap)
		for _, key := range []string{"j", "enter"} {
			s.press(key)
			shown := strings.ToLower(s.prose())
			hasThatOfGroup := strings.Contains(shown, "usually 7") || strings.Contains(shown, "usually about 7")
			if strings.Contains(shown, ofKey) == hasThatOfGroup {
				t.Errorf("%s has no usual time, or two:\n%s", name, s.view())
			}
		}
	}
}
