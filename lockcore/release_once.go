package lockcore

import "sync"

// slowOnce is a sync.Once for a function that waits for the nodes. Concurrent callers wait on a
// channel: with testing/synctest, time stops while any goroutine waits for a mutex, and the
// function would never return.
type slowOnce struct {
	mu            sync.Mutex
	started, done bool
	finished      chan struct{} // made by the first caller that must wait, so most locks need none
}

// Do runs f unless an earlier call has, and returns when that one run has ended.
func (o *slowOnce) Do(f func()) {
	o.mu.Lock()
	first := !o.started
	running := o.started && !o.done
	o.started = true
	if running && o.finished == nil {
		o.finished = make(chan struct{})
	}
	finished := o.finished
	o.mu.Unlock()

	if first {
		defer o.finish()
		f()
	} else if running {
		<-finished
	}
}

func (o *slowOnce) finish() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.done = true
	if o.finished != nil {
		close(o.finished)
	}
}
