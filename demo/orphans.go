package demo

import (
	"context"
	"sync"

	"github.com/redis/go-redis/v9"
)

// orphans finds the naive locks that no client will release: a key without a TTL whose worker has crashed,
// has not received the reply to SETNX, or has failed to send both EXPIRE and DEL. It is safe for concurrent use.
type orphans struct {
	mu sync.Mutex
	// steps counts the starts and ends of attempts, so it is odd during one. An attempt lasts from
	// SETNX to its refusal, or to DEL.
	steps map[claim]uint64
	found sync.Map // the resources whose current lock has been counted
}

type claim struct{ worker, resource string }

// step records that a worker starts or ends an attempt.
func (o *orphans) step(c claim) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.steps == nil {
		o.steps = make(map[claim]uint64)
	}
	o.steps[c]++
}

func (o *orphans) stepsOf(c claim) uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.steps[c]
}

// check reports whether a key has no TTL, and whether it is an orphan of the claim's worker. Every naive lock
// has no TTL for a moment, so the worker must have made no attempt while the key was read.
func (o *orphans) check(ctx context.Context, client redis.UniversalClient, key string, c claim) (endless, orphan bool) {
	before := o.stepsOf(c)
	left, err := client.PTTL(ctx, key).Result()
	if err != nil || left != pttlEndless {
		return false, false
	}

	wasIdle := before%2 == 0
	orphan = wasIdle && client.Get(ctx, key).Val() == c.worker && o.stepsOf(c) == before
	return true, orphan
}

// describeHolder returns the note of a worker that waits for a naive lock, and records the lock if it is an orphan.
func (w *worker) describeHolder(ctx context.Context, client redis.UniversalClient, key string, c claim) string {
	endless, orphan := w.round.orphans.check(ctx, client, key, c)
	if orphan {
		w.stuckBehind(c.resource)
	}
	if endless {
		return c.worker + "'s key has no TTL"
	}
	return c.worker + " holds the lock"
}

// stuckBehind counts an orphaned lock once, and marks the sale that it blocks.
func (w *worker) stuckBehind(resource string) {
	if p := w.purchase; p != nil {
		s := w.round.sales[p.sale.shelf].Load()
		s.update(func() { s.Stuck = s.SoldOut.IsZero() })
	}
	_, counted := w.round.orphans.found.LoadOrStore(resource, true)
	if !counted {
		w.round.count(func(t *tally) { t.Stuck++ })
	}
}
