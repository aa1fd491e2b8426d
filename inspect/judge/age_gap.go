package judge

import (
	"slices"
	"time"
)

// A gap is a time without replies from a node, whose clients may have carried on: the link was down, or this machine
// slept. It may delay a verdict or widen an age, but says nothing about the application.

func shortestGap(interval time.Duration) time.Duration { return longPause(max(interval, slowPoll)) }

// Replied records a successful request, after the events that it has caused. It reports whether that ends a gap.
func (t *History) Replied(node string, firstAsked, at time.Time) (endsGap bool) {
	return t.nodes.of(node).recordReply(firstAsked, at, t.interval)
}

// IsInGap reports whether a node's next reply will end a gap, or its last one has, which may have been delayed.
func (t *History) IsInGap(node string, now time.Time) bool {
	return t.nodes.of(node).isInGap(now, t.interval)
}

// followsGap reports whether a gap lies between a time and a ballot's sample.
func (c *Case) followsGap(b *Ballot, since time.Time) bool {
	return b.Sample.Received().Sub(since) > shortestGap(c.interval) && since.Before(c.past(b).gapEnded)
}

// appearedInGap reports whether a gap hides when a new holder acquired the lock.
func (c *Case) appearedInGap(h holder) bool {
	absentAt := c.track.start[pollWithout]
	return absentAt != 0 && slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		return c.followsGap(b, absentAt.Time()) && b.has(h)
	})
}

// gapMayHideNewHold reports whether a value that is not unique may have been released and stored again in a gap.
// A hold that was a problem before counts as the same, since a gap ends no alarm.
func (c *Case) gapMayHideNewHold(h holder) bool {
	return c.interrupted(h, func(n int) bool {
		b := c.ballots[n]
		last := c.track.nodes[n]
		was := last.sample()
		if !last.answered() || !c.followsGap(b, was.Sent()) {
			return true
		}
		if !b.Sample.Never {
			a := c.alarms[c.id.Key]
			isOverdue := c.track.seenBeforeGaps > c.StuckAfter || a != nil && a.isOfHold()
			return isOverdue || !c.mayBeReacquired(h)
		}
		const idlePrecision = time.Second
		isUntouched := b.Sample.IdleAsked && b.Sample.TouchedAt().Sub(was.Received()) <= idlePrecision
		return isUntouched || !c.track.isYoungConstant
	})
}

// widenAge drops the lower bound of the age. The upper bound also applies to a later hold.
// The time without a seen release is kept, with the gap as one slow poll, so that repeated gaps only delay an alarm.
func (c *Case) widenAge() {
	tr := c.track
	seenSinceLastGap := time.Duration(max(0, c.lastQuorumAt(tr.tracked)-tr.firstSeen()))
	seen := tr.seenBeforeGaps + seenSinceLastGap + shortestGap(c.interval)
	before := tr.start
	tr.resetAge(c.now)
	tr.seenBeforeGaps = seen
	tr.start[pollWithout] = before[pollWithout]
	tr.start[runWithout] = before[runWithout]
	tr.beganInGap = true
}
