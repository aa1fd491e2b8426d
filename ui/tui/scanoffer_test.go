package tui

import (
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/words"
)

func TestTheViewOffersATraceDuringTheFirstScan(t *testing.T) {
	t.Parallel()
	for _, snap := range []inspect.Snapshot{nothing(), sampledLock(nil)} {
		snap.Complete = false
		snap.Scan = inspect.Progress{Match: []string{"lock:*"}, Percent: 12}
		s := newScreen(t, 80, 24, plain, traceable(new([][]string)))
		s.load(snap)
		s.mustShow(words.TraceDuringScan)
		s.mustNotShow("Wait for the scan")

		s = newScreen(t, 80, 24, plain, Config{NoSample: "MONITOR is not allowed"})
		s.load(snap)
		s.mustNotShow("Press o")
	}
}
