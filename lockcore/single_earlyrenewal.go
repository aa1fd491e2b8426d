package lockcore

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
)

// renewalsAtOnce bounds the early renewals in flight. Thousands at once would time out on a slow link,
// and take the regular renewals with them.
const renewalsAtOnce = 128

// earlyRenewals renews locks before their time, to find out whether the server still has them. It sends
// the next ones when the last have their replies, so it goes as fast as the link allows.
type earlyRenewals struct {
	locker *Locker

	mu      sync.Mutex
	queue   []*Lock
	queued  map[*Lock]bool
	running bool
}

// addAll renews all locks, except those that are being renewed. The ones that are due first go first.
func (r *earlyRenewals) addAll() { r.add(r.locker.schedule.locks()...) }

func (r *earlyRenewals) add(locks ...*Lock) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.queued == nil {
		r.queued = make(map[*Lock]bool)
	}
	for _, k := range locks {
		if k.cfg.watchdog && !r.queued[k] {
			r.queued[k] = true
			r.queue = append(r.queue, k)
		}
	}
	if len(r.queue) > 0 && !r.running {
		r.running = true
		r.locker.background.Go(r.run)
	}
}

// next returns the locks to renew now. If there are none, run must return.
func (r *earlyRenewals) next() []*Lock {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.queue) == 0 || r.locker.isClosed() {
		r.queue = nil
		r.queued = nil
		r.running = false
		return nil
	}

	locks := slices.Clone(r.queue[:min(len(r.queue), renewalsAtOnce)])
	r.queue = r.queue[len(locks):]
	for _, k := range locks {
		delete(r.queued, k)
	}
	return locks
}

func (r *earlyRenewals) run() {
	for locks := r.next(); locks != nil; locks = r.next() {
		var hasFailed atomic.Bool
		var renewing sync.WaitGroup
		for _, k := range locks {
			renewing.Go(func() {
				if k.Err() == nil && errors.As(k.Extend(context.Background()), new(*NoQuorumError)) {
					hasFailed.Store(true)
					r.add(k)
				}
			})
		}
		renewing.Wait()
		if hasFailed.Load() {
			_ = r.locker.sleep(context.Background(), retryPause) // next notices a Close
		}
	}
}
