package trace

import (
	"maps"
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

const (
	// retriedAfter is more than two clients that start the same job send.
	retriedAfter   = 3
	maxRetryCounts = 4096
)

// retryCounts has the attempts to acquire keys that are not replayed.
type retryCounts map[lockID]*retryCount

type retryCount struct {
	attempts int
	changed  bool // the key was released, renewed or written otherwise
}

func (c *retryCount) isRetried() bool { return c.attempts >= retriedAfter && !c.changed }

func (all retryCounts) count(id lockID, kind opKind) {
	count := all[id]
	isAttempt := kind == opTry || kind == opRefused
	switch {
	case count != nil && isAttempt:
		count.attempts++
	case count != nil && kind >= opTake:
		count.changed = true
	case isAttempt && !dialect.IsSetOnce(id.key):
		all.trim()
		id.key = strings.Clone(id.key)
		all[id] = &retryCount{attempts: 1}
	}
}

// trim first drops the keys that were tried once, of which a busy server has an endless supply.
func (all retryCounts) trim() {
	if len(all) < maxRetryCounts {
		return
	}
	maps.DeleteFunc(all, func(_ lockID, c *retryCount) bool { return c.attempts == 1 })
	if len(all) > maxRetryCounts/2 {
		clear(all)
	}
}

// RetriedDatabases lists the databases in which clients keep trying to acquire a key of [Config.CountRetries] that
// was not seen to be released or renewed.
func (r *Replay) RetriedDatabases() (numbers []int) {
	for id, count := range r.table.retries {
		if count.isRetried() {
			numbers = append(numbers, id.db)
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}
