// Package lfu reads an idle time as what an LFU maxmemory-policy may have left behind. Such a policy stores the minute of
// the last access in the upper 16 of the 24 bits in which the others store its second.
package lfu

import (
	"sync/atomic"
	"time"
)

// IsRuledOut is for tests that run on the real clock. About every 59 days, true idle times look like recent minutes.
var IsRuledOut atomic.Bool

// LeastIdle is how long a key has at least been idle if it was last accessed under an LFU policy. For a true idle time
// the result is arbitrary, and mostly weeks.
func LeastIdle(idle time.Duration, serverNow time.Time) time.Duration {
	const secondsRange, minutesRange = 1 << 24, 1 << 16
	if IsRuledOut.Load() {
		return secondsRange * time.Second
	}
	// An idle time that is older than serverNow makes the minute too late, by one for every 256 s.
	const maxEarly, rounding = 8, 2
	stored := serverNow.Add(-idle).Unix() % secondsRange
	minutes := (serverNow.Unix()/60-stored>>8+maxEarly)%minutesRange - maxEarly
	return time.Duration(max(0, minutes-rounding)) * time.Minute
}
