package judge

import (
	"math"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/lfu"
)

// An idle time is the server's clock minus 24 bits that are stored with the key. This file finds how much of it
// would remain if that clock had been set, or if those bits were no time of day.

// idleRange is the time after which the stored seconds wrap around.
const idleRange = 1 << 24 * time.Second

// ProvenIdle is how much of [Lock.Idle] a release may rely on. Pass the time of the read.
func (l *Lock) ProvenIdle(now time.Time) time.Duration {
	return provenIdle(l.Idle.Value, now, l.ClockOffset().Value)
}

// provenIdle takes the offset of the server's clock from ours.
func provenIdle(idle time.Duration, now time.Time, offset time.Duration) time.Duration {
	offset = offset.Truncate(time.Second) // less is the error of its measurement
	byOurClock := max(0, idle-offset) % idleRange
	ifLFU := lfu.LeastIdle(idle, now.Add(offset)) - max(0, offset)
	return max(0, min(idle, byOurClock, ifLFU))
}

// ClockOffset is the largest [NodeStatus.ClockOffset] among the Redis nodes that store the lock, in whole seconds.
// Recordings omit it.
func (l *Lock) ClockOffset() evidence.Maybe[time.Duration] {
	if !l.hasClockOffset {
		return evidence.Maybe[time.Duration]{}
	}
	return evidence.Known(time.Duration(l.clockOffset) * time.Second)
}

func (c *Case) fillClockOffset() {
	l := c.lock
	for _, b := range c.ballots {
		offset := b.Node.ClockOffset
		if !b.Answers || !b.present() || !offset.Known {
			continue
		}
		seconds := int32(min(max(offset.Value/time.Second, math.MinInt32), math.MaxInt32))
		if !l.hasClockOffset || seconds > l.clockOffset {
			l.clockOffset = seconds
		}
		l.hasClockOffset = true
	}
}

// provenTouch is a time since which a copy has certainly not been written, or zero.
func (b *Ballot) provenTouch() time.Time {
	s := &b.Sample
	if s.Touched == nil {
		return time.Time{}
	}
	idle := provenIdle(time.Duration(s.Idle)*time.Second, s.Touched.Sent, b.Node.ClockOffset.Value)
	return s.Touched.Sent.Add(time.Second - idle) // an idle time may be a second too long
}
