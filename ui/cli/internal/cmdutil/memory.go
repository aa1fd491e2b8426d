package cmdutil

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"dlock/inspect"
)

const (
	// manyLocks is from how many locks on saving memory is worth more garbage collections.
	manyLocks = 20_000
	// memoryBudget is what the Go runtime may use while the live heap fits in. With the
	// program's code, that is a resident size of 250 MB.
	memoryBudget = 212 << 20
	// The heap may grow by these percentages of the live heap between two collections.
	// With 100,000 locks, less growth saves a few MB, and collections then dominate the CPU time.
	leastGrowth = 30
	mostGrowth  = 50
	// recheckAfter is how soon a collection that found a much larger live heap is repeated.
	recheckAfter = 3 * time.Second
)

// SaveMemory bounds the memory of the process while a Watch of in has many locks, unless GOGC or
// GOMEMLIMIT is set. By default the heap would grow to twice the size of the locks.
func SaveMemory(in Inspector) Inspector {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return in
	}
	return memorySavingInspector{in}
}

type memorySavingInspector struct{ Inspector }

func (t memorySavingInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	locks := 0
	defer func() { heapLimit.add(-locks) }()
	return t.Inspector.Watch(ctx, func(s inspect.Snapshot) {
		heapLimit.add(len(s.Locks) - locks)
		locks = len(s.Locks)
		emit(s)
	})
}

// heapLimit is shared by all deployments and databases, since the process has one heap.
var heapLimit heapLimiter

// heapLimiter keeps a memory limit a little above the live heap. A low GC percentage alone would not
// do: without a limit the runtime keeps a tenth more than it needs.
type heapLimiter struct {
	mu      sync.Mutex
	locks   int
	restore func() // nil while there is no limit
	waiting bool   // for the end of a collection
	live    int64  // the live heap at the last adjustment
	recheck *time.Timer
}

func (h *heapLimiter) add(locks int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.locks += locks
	switch {
	case h.locks >= manyLocks && h.restore == nil:
		percent := debug.SetGCPercent(mostGrowth)
		limit := debug.SetMemoryLimit(-1)
		h.restore = func() {
			debug.SetGCPercent(percent)
			debug.SetMemoryLimit(limit)
		}
		h.adjust()
	case h.locks < manyLocks && h.restore != nil:
		h.restore()
		h.restore = nil
	}
}

// adjust sets the limit, and again after each collection. The live heap can double between two
// snapshots, and a limit below it would make the collector run without pause.
func (h *heapLimiter) adjust() {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/metadata/other:bytes"},
		{Name: "/memory/classes/metadata/mspan/inuse:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/heap/unused:bytes"}, // gaps between objects
	}
	metrics.Read(samples)
	var overhead uint64
	for _, s := range samples[1:] {
		overhead += s.Value.Uint64()
	}

	live := int64(samples[0].Value.Uint64())
	debug.SetMemoryLimit(memoryLimit(live, int64(overhead)))
	if h.recheck != nil {
		h.recheck.Stop()
	}
	if mayBeTransient(h.live, live) {
		h.recheck = time.AfterFunc(recheckAfter, runtime.GC)
	}
	h.live = live
	if !h.waiting {
		h.waiting = true
		runtime.AddCleanup(new(*byte), (*heapLimiter).collected, h)
	}
}

func (h *heapLimiter) collected() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting = false
	if h.restore != nil {
		h.adjust()
	}
}

// mayBeTransient reports whether the live heap has grown so that it should be measured again. When
// a node fails, the old and the new version of all locks are live for a moment, and garbage would
// later fill a limit that was set then.
func mayBeTransient(before, live int64) bool { return live > memoryBudget && live > before+before/20 }

func memoryLimit(live, overhead int64) int64 {
	const reserve = 3 // the percentage of a limit that the runtime leaves unused
	return max(memoryBudget, live+live*(leastGrowth+reserve)/100+overhead)
}
