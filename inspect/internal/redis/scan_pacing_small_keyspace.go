package redis

import (
	"slices"
	"time"
)

// A pass over up to smallKeyspace keys takes a server only milliseconds. On a busy machine, its measured time is mostly
// that of other processes. A slow measurement therefore delays the next pass only if all passes of the last busyMoment
// were slow.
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

// charge adds a pass, and returns the server time that decides when the next pass is due. keys is the size of the
// database, or 0 if that is unknown.
func (r *recentPasses) charge(last timedPass, keys int64) time.Duration {
	if keys <= 0 || keys > smallKeyspace {
		return last.spent
	}
	if *r == nil { // a slow first pass is compared with an estimate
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
