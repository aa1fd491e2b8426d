package redis

import (
	"slices"
	"time"
)

// A pass over up to smallKeyspace keys takes a server only milliseconds. On a busy machine, its measured duration is
// mostly time spent waiting for other processes. The pause before the next pass is therefore computed from the fastest
// pass within the last busyMoment.
const (
	smallKeyspace = 10_000
	busyMoment    = 10 * time.Second
)

// recentPasses has the passes of the last busyMoment.
type recentPasses []timedPass

type timedPass struct {
	started time.Time
	spent   time.Duration
}

// charge records a finished pass, and returns the server time from which the pause before the next pass is computed.
// For a small database that is the time of the fastest recent pass, and otherwise the time of this pass. keys is the
// size of the database, or 0 if that is unknown.
func (r *recentPasses) charge(last timedPass, keys int64) time.Duration {
	if keys <= 0 || keys > smallKeyspace {
		return last.spent
	}
	// The list starts with an estimated pass, so that one slow first measurement does not delay the second pass.
	if *r == nil {
		expected := max(pageFloor, time.Duration(keys)*scanCost)
		*r = recentPasses{{last.started, expected}}
	}
	*r = slices.DeleteFunc(*r, func(p timedPass) bool { return last.started.Sub(p.started) >= busyMoment })
	*r = append(*r, last)

	least := last.spent
	for _, p := range *r {
		least = min(least, p.spent)
	}
	return least
}
