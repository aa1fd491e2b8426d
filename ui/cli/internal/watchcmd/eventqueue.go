package watchcmd

import (
	"slices"
	"sync"

	"dlock/inspect"
)

// maxQueued bounds how many events wait for a slow reader.
const maxQueued = 10_000

// eventQueue passes events from one goroutine to another. When it is full it drops
// the older half of them, except for some rare ones. It is safe for concurrent use.
type eventQueue struct {
	most    int
	changed sync.Cond // something was added, or the queue was closed

	mu     sync.Mutex
	events []inspect.Event
	missed uint64 // dropped and not reported yet
	total  uint64 // dropped
	closed bool
}

func newEventQueue(most int) *eventQueue {
	q := &eventQueue{most: most}
	q.changed.L = &q.mu
	return q
}

// add puts an event at the end. It never waits.
func (q *eventQueue) add(e inspect.Event) {
	q.mu.Lock()
	if len(q.events) == q.most {
		// Half of them at once, so that a queue that stays full is not
		// moved for each event.
		half := (q.most + 1) / 2
		rare := slices.DeleteFunc(slices.Clone(q.events[:half]), func(e inspect.Event) bool { return !e.Kind.Rare() })
		rare = rare[max(0, len(rare)-half/2):]
		drop := uint64(half - len(rare))
		q.events = append(rare, q.events[half:]...)
		q.missed += drop
		q.total += drop
	}
	q.events = append(q.events, e)
	q.mu.Unlock()
	q.changed.Signal()
}

// close makes take return false once everything was taken.
func (q *eventQueue) close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.changed.Signal()
}

// take waits for events and returns all that are there, led by a gap event if some were dropped. It
// returns false when there will be no more. One goroutine may call it.
func (q *eventQueue) take() (events []inspect.Event, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.events) == 0 && !q.closed {
		q.changed.Wait()
	}
	events = q.events
	if q.missed > 0 {
		events = slices.Insert(events, 0, missedEvent(events[0].At, q.missed))
	}
	q.events = nil
	q.missed = 0
	return events, len(events) > 0
}

func (q *eventQueue) lost() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.total
}
