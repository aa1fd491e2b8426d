package judge

import (
	"math"
	"time"

	"dlock/inspect/evidence"
)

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
