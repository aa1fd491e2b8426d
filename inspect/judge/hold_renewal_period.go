package judge

import (
	"time"

	"dlock/inspect/evidence"
)

// pollGapSlack is how far the time between two polls may exceed two intervals for a renewal to be timed.
const pollGapSlack = 500 * time.Millisecond

// renewalTimer measures the renewal period of a token. It uses only consecutive renewals during which the lock
// was polled often enough to see each: a lock polled every 20 s would seem to be renewed every 20 s.
type renewalTimer struct {
	first, last evidence.Moment // of the current series of renewals
	count       int             // the length of that series
	earlier     time.Duration
}

// add records a renewal. close is set if the previous poll was so recent that no other renewal was missed.
func (r *renewalTimer) add(now time.Time, close bool) {
	if !close {
		r.pause()
		return
	}
	if r.count == 0 {
		r.first = evidence.MomentOf(now)
	}
	r.count++
	r.last = evidence.MomentOf(now)
}

// pause ends the current series, because renewals may have been missed.
func (r *renewalTimer) pause() {
	*r = renewalTimer{earlier: r.period()}
}

// period is the mean time between renewals, or 0 if unknown.
func (r *renewalTimer) period() time.Duration {
	if r.count < 2 {
		return r.earlier
	}
	return time.Duration(r.last-r.first) / time.Duration(r.count-1)
}

// polledInTime reports whether the previous poll was so recent that a renewal can be timed.
func (c *Case) polledInTime() bool { return c.sampleGap() <= 2*c.interval+pollGapSlack }

// timeRenewal returns the timer of a node's previous change, which may be nil, with this step's renewal.
// It is a copy, since clones of a track share their changes.
func (c *Case) timeRenewal(previous *nodeChange) *renewalTimer {
	var timer renewalTimer
	if previous != nil && previous.renewals != nil {
		timer = *previous.renewals
	}
	timer.add(c.now, c.polledInTime())
	return &timer
}

// inRound reports whether a node's last change is part of the renewal in progress. A holder renews the
// nodes one by one, and a poll may fall in between, so it is one renewal until some node is renewed a
// second time.
func (tr *details) inRound(last *nodeChange) bool {
	return last != nil && last.kind == Renewed && evidence.MomentOf(last.at) >= tr.round
}

// renewedBy counts the holder's copies that the renewal in progress has reached.
func (c *Case) renewedBy(h holder) int {
	count := 0
	for n, b := range c.ballots {
		if c.track.inRound(c.track.nodes[n].last) && b.has(h) {
			count++
		}
	}
	return count
}

func (c *Case) anyNewSample() bool {
	for n, b := range c.ballots {
		if b.hasUsableSample() && b.Sample.Asked != c.track.nodes[n].asked {
			return true
		}
	}
	return false
}

// sampleGap is the longest time between any node's previous and current sample.
func (c *Case) sampleGap() time.Duration {
	var longest time.Duration
	for n, b := range c.ballots {
		if before := c.track.nodes[n]; b.Answers && b.Sampled && before.answered() {
			longest = max(longest, b.Sample.Sent().Sub(before.asked.Begin()))
		}
	}
	return longest
}
