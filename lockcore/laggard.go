package lockcore

import "time"

// A laggard is a node that has lately taken longer than the node timeout. Each round with
// split votes would wait that long for the laggard, and its late answers tell of holders
// that are gone. So a laggard is asked like every node, but its ballot is set aside for as
// long as the other nodes can decide. To count fewer votes is always safe.

const (
	// lagSpan is for how long a slow pipeline speaks against its node.
	lagSpan = 5 * time.Second
	// lagRounds is after how many rounds a waiter counts the laggards too: the other nodes
	// may be kept by somebody who is gone.
	lagRounds = 8
)

// trip is when a pipeline left and when it was over.
type trip struct{ left, over time.Time }

// lags reports whether the node has taken, or is taking, longer than limit. One connection
// that hangs is no reason if a later pipeline came back in time.
func (l *lane) lags(now time.Time, limit time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.flights {
		if now.Sub(f.left) > limit && f.left.After(l.newest.left) {
			return true
		}
	}
	return l.newest.over.Sub(l.newest.left) > limit && now.Sub(l.newest.over) < lagSpan
}

// setLaggardsAside is called when a round begins.
func (c *candidate) setLaggardsAside() {
	if len(c.ballots) == c.locker.quorum {
		return
	}
	c.rounds++
	now := time.Now() // the clock of the lanes
	for i := range c.ballots {
		c.ballots[i].aside = c.rounds <= lagRounds && c.locker.voters[i].lane.lags(now, c.cfg.nodeTimeout)
		if c.ballots[i].aside {
			c.box.wakeForEach() // the round may be over with fewer grants than a quorum
		}
	}
}

// heedLaggards has the laggards count again if the other nodes are too few, and reports
// whether that changed anything. timedOut says that the time for answers is over.
func (c *candidate) heedLaggards(timedOut bool) (changed bool) {
	able := 0
	for i := range c.ballots {
		switch b := &c.ballots[i]; {
		case b.aside:
		case b.granted, b.inFlight && !timedOut, !b.inFlight && b.vote.err == nil && b.vote.verdict == refused:
			able++
		}
	}
	for i := 0; i < len(c.ballots) && able < c.locker.quorum; i++ {
		changed = changed || c.ballots[i].aside
		c.ballots[i].aside = false
	}
	return changed
}
