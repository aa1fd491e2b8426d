package whycmd

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/diagnosis"
)

// A fair lock that is reserved for a dead waiter has no key, so a search finds only its queue. This file reads the
// locks of the scanned queues at the end of a run.

const (
	maxFairLocks = 200
	// queuePause is far longer than a running waiter takes to acquire a lock that is reserved for it.
	queuePause = time.Second
)

// fairQueueSearch keeps the locks whose queues the scan has passed.
type fairQueueSearch struct {
	mu    sync.Mutex
	locks map[string]bool
}

func (q *fairQueueSearch) add(name string) {
	lock, isQueue := dialect.LockOfFairQueue(name)
	if !isQueue {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.locks == nil {
		q.locks = make(map[string]bool)
	}
	if len(q.locks) < maxFairLocks {
		q.locks[lock] = true
	}
}

func (q *fairQueueSearch) found() []string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Sorted(maps.Keys(q.locks))
}

// addTo gives the survey the locks that no waiter acquires. Only a reserved one costs the pause and a second read.
func (q *fairQueueSearch) addTo(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, s *diagnosis.Survey) {
	if s.Stalled {
		return
	}
	read := func(keys []string) (snapshot inspect.Snapshot) {
		if len(keys) == 0 || ctx.Err() != nil {
			return snapshot
		}
		ctx, cancel := context.WithTimeout(ctx, unlistedReadTime)
		defer cancel()
		snapshot, _ = f.GetOnce(ctx, in, keys) // a failure costs only these suspects
		return snapshot
	}

	first := read(q.found())
	reserved := s.ReservedIn(first)
	if len(reserved) == 0 {
		return
	}
	select {
	case <-time.After(queuePause):
		s.AddStalledQueues(first, read(reserved))
	case <-ctx.Done():
	}
}
