package releasecmd

import (
	"cmp"
	"time"

	"dlock/inspect"
)

// pollGaps measures the longest time in which a lock could be acquired and released without any poll showing it.
type pollGaps struct {
	last    time.Time // the locks of that time were all found
	longest time.Duration
}

// recordPoll takes the progress of a poll that ended at a time.
func (g *pollGaps) recordPoll(scan inspect.Progress, at time.Time) {
	switch {
	case scan.Tracking && scan.Untracked == "":
		g.advance(at)
	case scan.Passes > 0:
		g.advance(cmp.Or(scan.AsOf, at))
	}
}

func (g *pollGaps) advance(to time.Time) {
	if to.After(g.last) {
		g.longest = max(g.longest, to.Sub(g.last))
		g.last = to
	}
}
