package metrics

import (
	"time"

	"dlock/inspect"
)

// timeWithoutQuorum returns how much of the time between two snapshots had no quorum. If the exporter was
// paused, only the beginning counts, since the rest was not observed.
func timeWithoutQuorum(before, now *inspect.Snapshot) time.Duration {
	if before == nil || !before.Quorum().Lost() {
		return 0
	}
	return max(0, min(now.At.Sub(before.At), 2*before.Interval+2*time.Second))
}
