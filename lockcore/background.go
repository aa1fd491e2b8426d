package lockcore

import (
	"sync"
	"time"
)

// background counts goroutines. Unlike a sync.WaitGroup it allows new ones to
// be started while somebody waits, as when a lock is released while its Locker
// is being closed.
//
// With quit set, goroutines that are done wait for more to do until that is closed.
// A new one would have to grow its stack on its way through go-redis, which costs
// about as much as the command that it sends.
type background struct {
	quit <-chan struct{}

	mu   sync.Mutex
	idle sync.Cond
	n    int
	// free has a channel for each goroutine that waits for more. The last to finish is used first: its stack is still in the CPU's cache.
	free []chan func()
}

// mostFree is how many goroutines wait for more to do at most.
const mostFree = 64

// Go runs f in a goroutine of its own.
func (b *background) Go(f func()) {
	b.mu.Lock()
	last := len(b.free) - 1
	if last < 0 {
		b.n++
		b.mu.Unlock()
		go b.run(f)
		return
	}
	more := b.free[last]
	b.free = b.free[:last]
	b.mu.Unlock()
	more <- f
}

func (b *background) run(f func()) {
	defer b.done()
	more := make(chan func(), 1)
	for ; f != nil; f = <-more {
		f()
		if !b.addFree(more) {
			return
		}
	}
}

// addFree adds a goroutine to those that wait for more, unless it is to end.
func (b *background) addFree(more chan func()) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	select {
	case <-b.quit:
		return false
	default:
	}
	if b.quit == nil || len(b.free) >= mostFree {
		return false
	}
	b.free = append(b.free, more)
	return true
}

func (b *background) done() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.n--; b.n == 0 {
		b.idle.Broadcast()
	}
}

// Wait returns when no goroutine is left. If quit is set, it must be closed.
func (b *background) Wait() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, more := range b.free {
		close(more)
	}
	b.free = nil
	for b.n > 0 {
		b.idle.Wait()
	}
}

// timers keeps timers that nobody needs any more for whoever needs one next:
// each acquire and each release waits with one. The zero value is ready; it is
// safe for concurrent use.
type timers struct{ idle sync.Pool }

func (t *timers) start(d time.Duration) *time.Timer {
	if timer, ok := t.idle.Get().(*time.Timer); ok {
		timer.Reset(d)
		return timer
	}
	return time.NewTimer(d)
}

// stop ends the use of a timer, whether or not it has fired.
func (t *timers) stop(timer *time.Timer) {
	timer.Stop() // after this nothing is left in its channel
	t.idle.Put(timer)
}
