package releasecmd

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestTheLongestGapInThePollsForNewHolds(t *testing.T) {
	const length = 30 * time.Second
	start := time.Unix(1_000_000, 0)
	for name, c := range map[string]struct {
		scan           inspect.Progress
		interval, want time.Duration
	}{
		"quick scans":                  {inspect.Progress{Passes: 1}, time.Second, time.Second},
		"tracking during a first scan": {inspect.Progress{Tracking: true}, time.Second, time.Second},
		"tracking with slow polls":     {inspect.Progress{Tracking: true}, length / 3, length / 3},
		"tracking of some globs":       {inspect.Progress{Tracking: true, Untracked: "no prefix"}, time.Second, length},
		"an unfinished scan":           {inspect.Progress{}, time.Second, length},
		"one slow scan":                {inspect.Progress{Passes: 1, AsOf: start}, time.Second, length},
	} {
		gaps := pollGaps{last: start}
		for elapsed := c.interval; elapsed < length; elapsed += c.interval {
			gaps.recordPoll(c.scan, start.Add(elapsed))
		}
		gaps.advance(start.Add(length))
		if gaps.longest != c.want {
			t.Errorf("%s: %v, want %v", name, gaps.longest, c.want)
		}
	}
}
