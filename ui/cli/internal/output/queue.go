package output

import (
	"context"
	"time"
)

// flushTimeout is how long a run that was cut short waits for its last messages.
const flushTimeout = 2 * time.Second

// Queue does writes in order and off the caller's goroutine. Standard error may be
// a full pipe or a stopped terminal, and the command must be ended on time all the same.
// The zero value is ready; its methods are for one goroutine.
type Queue struct {
	last chan struct{} // closed when all writes so far are done; nil before the first
}

// Add schedules a write after all earlier ones.
func (q *Queue) Add(write func()) {
	previous := q.last
	done := make(chan struct{})
	q.last = done
	go func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		write()
	}()
}

// Flush waits for all writes, and reports whether they are done. Once ctx has ended, or
// if urgent is set, it waits for flushTimeout at most.
func (q *Queue) Flush(ctx context.Context, urgent bool) bool {
	if q.last == nil {
		return true
	}
	if !urgent {
		select {
		case <-q.last:
			return true
		case <-ctx.Done():
		}
	}
	select {
	case <-q.last:
		return true
	case <-time.After(flushTimeout):
		return false
	}
}
