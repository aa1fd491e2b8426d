package lockcore

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"
	"unsafe"
)

// Observer is told what a Locker does, for metrics and logs; it is how to
// count attempts, waits, holds, renewals and losses without this package
// depending on a metrics library. Any field may be nil.
//
// The functions are called from several goroutines at once. Acquire and Extend wait
// for them, so an event is reported before the call returns, and a panic reaches the
// caller. That wait lasts a second at most, and 50 ms once the context has ended or the
// Locker is closed. While a function is overdue, later events are reported without
// waiting and in any order; beyond 4096 such calls that block, events are dropped.
// Renewal, expiry, the end of a lock's context and Release never wait for an Observer.
type Observer struct {
	// Refused is called each time that the nodes have been asked and have not
	// granted, with the reason that Acquire would return if it ended now; it
	// goes on for as long as it may wait. It must return quickly.
	Refused func(resource string, reason error)
	// Acquired is called when an Acquire or TryAcquire has ended.
	Acquired func(Acquisition)
	// Renewed is called after each Extend, the watchdog's too; took is how
	// long it took, err what it returned.
	Renewed func(resource string, took time.Duration, err error)
	// Ended is called once for each lock that was held: cause is
	// ErrReleased, ErrDetached or a *LostError, held the time from grant to end.
	Ended func(resource string, held time.Duration, cause error)
	// ReleaseFailed is called once with the error of Release for a lock that has ended
	// with ErrReleased, which Ended reports before any node has replied. A *LostError
	// means that only the release has found the lock lost. It is not called for ReleaseToken.
	ReleaseFailed func(resource string, err error)
	// NodeFailed is called once when a node stops replying to requests or rejects the login, even if
	// the others are a quorum. NodeReturned is called once when it replies again. The servers of a cluster
	// are reported separately. Both are called in the background, and only for an Observer of the whole Locker.
	NodeFailed   func(NodeError)
	NodeReturned func(node string)
}

// Acquisition is how an Acquire ended.
type Acquisition struct {
	Resource string
	// Waited is how long it took.
	Waited time.Duration
	// Attempts counts the tokens it used: 1, and one more each time it gave
	// back what it had because votes were split or nodes out of reach.
	Attempts int
	// Err is what Acquire returned, nil for a grant. If its context was canceled before a
	// quorum had replied, it matches only the context's error and its cause, and not ErrNoQuorum.
	Err error
}

// observers are all that are told of what happens.
type observers []Observer

// with adds an Observer. What it has in common with earlier ones is left out: a
// program that gives its metrics to New and to Acquire means to count once.
func (all observers) with(o Observer) observers {
	for _, earlier := range all {
		if same(earlier.Refused, o.Refused) {
			o.Refused = nil
		}
		if same(earlier.Acquired, o.Acquired) {
			o.Acquired = nil
		}
		if same(earlier.Renewed, o.Renewed) {
			o.Renewed = nil
		}
		if same(earlier.Ended, o.Ended) {
			o.Ended = nil
		}
		if same(earlier.ReleaseFailed, o.ReleaseFailed) {
			o.ReleaseFailed = nil
		}
		if same(earlier.NodeFailed, o.NodeFailed) {
			o.NodeFailed = nil
		}
		if same(earlier.NodeReturned, o.NodeReturned) {
			o.NodeReturned = nil
		}
	}
	// Several Acquires may add to those of the Locker at a time.
	return append(slices.Clip(all), o)
}

// same reports whether two functions are one value: the same code with the same
// variables. Go compares functions with nil only; a function's value is a pointer
// to both, and package reflect tells the code alone, which all closures of one
// place have in common.
func same[F any](a, b F) bool {
	return *(*unsafe.Pointer)(unsafe.Pointer(&a)) == *(*unsafe.Pointer)(unsafe.Pointer(&b))
}

func (all observers) refused(ctx context.Context, r *reporter, resource string, reason error) {
	if !slices.ContainsFunc(all, func(o Observer) bool { return o.Refused != nil }) {
		return
	}
	r.report(ctx.Done(), func() {
		for _, o := range all {
			if o.Refused != nil {
				o.Refused(resource, reason)
			}
		}
	})
}

func (all observers) acquired(ctx context.Context, r *reporter, a Acquisition) {
	if !slices.ContainsFunc(all, func(o Observer) bool { return o.Acquired != nil }) {
		return
	}
	r.report(ctx.Done(), func() {
		for _, o := range all {
			if o.Acquired != nil {
				o.Acquired(a)
			}
		}
	})
}

func (all observers) renewed(ctx context.Context, k *Lock, took time.Duration, err error) {
	if !slices.ContainsFunc(all, func(o Observer) bool { return o.Renewed != nil }) {
		return
	}
	k.locker.reporter.report(ctx.Done(), func() {
		for _, o := range all {
			if o.Renewed != nil {
				o.Renewed(k.resource, took, err)
			}
		}
	})
}

// watch has the end of a lock reported.
func (all observers) watch(k *Lock) {
	if !slices.ContainsFunc(all, func(o Observer) bool { return o.Ended != nil }) {
		return
	}
	context.AfterFunc(k.Context(), func() {
		held, cause := elapsed(k.granted, k.cfg.now()), k.Err()
		k.locker.reporter.run(func() {
			for _, o := range all {
				if o.Ended != nil {
					o.Ended(k.resource, held, cause)
				}
			}
		})
	})
}

// releaseFailed has the error of a release reported, unless the lock was already known to be lost.
func (all observers) releaseFailed(k *Lock, err error) {
	if !errors.Is(k.Err(), ErrReleased) || !slices.ContainsFunc(all, func(o Observer) bool { return o.ReleaseFailed != nil }) {
		return
	}
	go k.locker.reporter.run(func() {
		for _, o := range all {
			if o.ReleaseFailed != nil {
				o.ReleaseFailed(k.resource, err)
			}
		}
	})
}

// nodeChanged reports that a node has failed, or has returned if failure is nil.
func (all observers) nodeChanged(name string, failure error) {
	for _, o := range all {
		switch {
		case failure != nil && o.NodeFailed != nil:
			o.NodeFailed(NodeError{Node: name, Err: failure})
		case failure == nil && o.NodeReturned != nil:
			o.NodeReturned(name)
		}
	}
}

const (
	// observerTimeout is how long a call of the observers is waited for.
	observerTimeout = time.Second
	// observerGrace is the longest wait once the caller is cancelled. An observer that
	// works has then seen the cancellation before the program can exit.
	observerGrace = 50 * time.Millisecond
	// maxBlockedReports bounds the goroutines that a blocked observer accumulates.
	maxBlockedReports = 4096
)

// reporter calls the observers of a Locker on goroutines of their own, so that the
// caller can stop waiting for one that blocks. It is safe for concurrent use.
type reporter struct {
	closing <-chan struct{}
	timers  *timers

	overdue  atomic.Int32 // calls that were waited for in vain and have not returned
	detached atomic.Int32 // calls that were never waited for and have not returned
}

// report runs call and waits for it, within the limits above. cancelled may be nil.
// While an earlier call is overdue it does not wait at all.
func (r *reporter) report(cancelled <-chan struct{}, call func()) {
	if r.overdue.Load() > 0 {
		go r.run(call)
		return
	}

	var settled atomic.Bool // by the call's return or by the end of the wait, whichever is first
	returned := make(chan any, 1)
	go func() {
		defer func() {
			if settled.CompareAndSwap(false, true) {
				returned <- recover() // the caller may have a handler for it
			} else {
				r.overdue.Add(-1)
			}
		}()
		call()
	}()

	timer := r.timers.start(observerTimeout)
	defer r.timers.stop(timer)
	for closing := r.closing; ; {
		select {
		case panicked := <-returned:
			if panicked != nil {
				panic(panicked)
			}
			return
		case <-timer.C:
			if settled.CompareAndSwap(false, true) {
				r.overdue.Add(1)
				return
			}
			continue
		case <-cancelled:
		case <-closing:
		}
		cancelled, closing = nil, nil
		timer.Reset(observerGrace)
	}
}

// run is for a goroutine that nothing waits for. It drops the call if too many are blocked.
func (r *reporter) run(call func()) {
	defer r.detached.Add(-1)
	if r.detached.Add(1) <= maxBlockedReports || r.overdue.Load() == 0 {
		call()
	}
}
