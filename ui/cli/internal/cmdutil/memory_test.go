package cmdutil

import (
	"runtime"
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
	h := heapLimiter{locks: manyLocks}
	for live := int64(1 << 20); live < 16<<30; live += live / 8 {
		if limit := h.limit(live, overhead); limit < memoryBudget || limit-overhead < live+live/10 {
			t.Errorf("a limit of %d for a live heap of %d", limit, live)
		}
	}
}

// The settings of a program that embeds the CLI.
const (
	ownLimit   = 5 << 30
	ownPercent = 123
)

func setOwnCollector(t *testing.T) {
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	runtime.GC() // the limit must not follow the heap of an earlier test
	limit := debug.SetMemoryLimit(ownLimit)
	percent := debug.SetGCPercent(ownPercent)
	t.Cleanup(func() {
		debug.SetMemoryLimit(limit)
		debug.SetGCPercent(percent)
	})
}

func wantCollector(t *testing.T, limit int64, percent int) {
	t.Helper()
	gotLimit := debug.SetMemoryLimit(-1)
	gotPercent := debug.SetGCPercent(percent)
	if gotLimit != limit || gotPercent != percent {
		t.Errorf("a limit of %d and %d%%, want %d and %d%%", gotLimit, gotPercent, limit, percent)
	}
}

func wantTightLimit(t *testing.T) {
	t.Helper()
	if limit := debug.SetMemoryLimit(-1); limit < tightBudget || limit >= memoryBudget {
		t.Errorf("the limit is %d", limit)
	}
}

func TestTightMemoryLastsFromManyLocksUntilTheEnd(t *testing.T) {
	setOwnCollector(t)
	var m TightMemory
	m.LimitFor(tightManyLocks - 1)
	wantCollector(t, ownLimit, ownPercent)
	m.LimitFor(tightManyLocks)
	wantTightLimit(t)
	m.LimitFor(0)
	wantTightLimit(t)
	m.End()
	wantCollector(t, ownLimit, ownPercent)
}

func TestCommandsThatOverlapGiveTheMemorySettingsBack(t *testing.T) {
	setOwnCollector(t)
	var first, second TightMemory
	first.LimitFor(manyLocks)
	heapLimit.add(manyLocks)
	second.LimitFor(manyLocks)
	second.Cap()
	first.End()
	wantTightLimit(t)
	second.End()
	wantCollector(t, memoryBudget, mostGrowth)
	heapLimit.add(-manyLocks)
	wantCollector(t, ownLimit, ownPercent)
}

func TestTheEnvironmentOverridesTightMemory(t *testing.T) {
	for variable, cappedLimit := range map[string]int64{"GOGC": memoryCeiling, "GOMEMLIMIT": ownLimit} {
		t.Run(variable, func(t *testing.T) {
			setOwnCollector(t)
			t.Setenv(variable, "off")
			var m TightMemory
			m.LimitFor(manyLocks)
			wantCollector(t, ownLimit, ownPercent)
			m.Cap()
			wantCollector(t, cappedLimit, ownPercent)
			m.End()
			wantCollector(t, ownLimit, ownPercent)
		})
	}
}

func TestMemoryLimitStopsAtTheCeiling(t *testing.T) {
	t.Parallel()
	release := map[*TightMemory]bool{new(TightMemory): true}
	h := heapLimiter{tight: release, capped: release}
	if limit := h.limit(350<<20, 0); limit != memoryCeiling {
		t.Errorf("the limit is %d", limit)
	}
}
