package redis

import (
	"slices"
	"time"
)

// A pass over up to smallKeyspace keys takes a server some milliseconds, so on a busy machine its measured time is
// mostly that of other processes. It counts against the budget only once all passes have been slow for busyMoment.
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

// charge adds a pass over so many keys, and returns the server time that decides when the next one is due.
// keys is 0 if the number is unknown.
func (r *recentPasses) charge(last timedPass, keys int64) time.Duration {
	if keys <= 0 || keys > smallKeyspace {
		return last.spent
	}
	if *r == nil { // the first pass may be the slow one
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
