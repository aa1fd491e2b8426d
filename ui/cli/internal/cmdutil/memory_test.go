package cmdutil

import (
	"runtime/debug"
	"testing"
)

func TestHeapIsLimitedWhileAllWatchesTogetherHaveManyLocks(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	var h heapLimiter
	for i, step := range []struct {
		locks   int
		limited bool
	}{{manyLocks / 2, false}, {manyLocks / 2, true}, {manyLocks, true}, {-manyLocks, true}, {-manyLocks, false}} {
		h.add(step.locks)
		if limit := debug.SetMemoryLimit(-1); (limit != before) != step.limited {
			t.Errorf("step %d: the limit is %d", i, limit)
		}
	}
}

func TestMemoryLimitLeavesRoomAboveTheLiveHeap(t *testing.T) {
	t.Parallel()
	const overhead = 10 << 20
	for live := int64(1 << 20); live < 16<<30; live += live / 8 {
		if limit := memoryLimit(live, overhead); limit < memoryBudget || limit-overhead < live+live/10 {
			t.Errorf("a limit of %d for a live heap of %d", limit, live)
		}
	}
}
