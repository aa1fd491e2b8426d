package lockcore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dlock/lockcore/node"
)

// TryAcquire makes one attempt to acquire a lock. It returns a *NotAcquiredError if another
// client holds the lock, or a *NoQuorumError if too few nodes replied. If a failover has left
// its connection on a replica, it repeats the attempt once on a new connection. The first lock on
// a single server that has just started takes up to 2 s.
func (l *Locker) TryAcquire(ctx context.Context, resource string, opts ...Option) (*Lock, error) {
	return l.Acquire(ctx, resource, append(opts[:len(opts):len(opts)], WithWait(0))...)
}

// Acquire acquires the lock on a resource. It waits until the wait limit is reached (see
// [WithWait]) or ctx is done, and then returns the error of the last attempt, which matches
// ctx.Err() and its cause if ctx is done. If ctx ends before a quorum has replied, the error matches
// [ErrNoQuorum] too, so test for context.Canceled first. A later deadline of ctx does not extend
// the wait. ctx applies to the acquisition only: canceling it later does not release the lock.
func (l *Locker) Acquire(ctx context.Context, resource string, opts ...Option) (*Lock, error) {
	k, err := l.acquireObserved(ctx, resource, opts...)
	return k, matchingContext(ctx, err)
}

// acquireObserved is Acquire for a context that need not be the caller's own.
func (l *Locker) acquireObserved(ctx context.Context, resource string, opts ...Option) (*Lock, error) {
	cfg := &l.cfg
	if len(opts) > 0 {
		changed := l.cfg.with(opts)
		cfg = &changed
	}

	asked := cfg.now()
	k, attempts, err := l.acquire(ctx, cfg, resource, asked)
	if len(cfg.observer) > 0 {
		cfg.observer.acquired(ctx, &l.reporter, Acquisition{
			Resource: resource,
			Waited:   cfg.now().Sub(asked),
			Attempts: attempts,
			Err:      matchingContext(ctx, observedError(err)),
		})
	}
	return k, err
}

// acquire is Redlock, repeated until the lock is granted or the retrier gives up. It also returns the
// number of attempts.
func (l *Locker) acquire(ctx context.Context, cfg *config, resource string, asked time.Time) (*Lock, int, error) {
	if err := l.check(cfg, resource); err != nil {
		return nil, 0, err
	}

	retries := l.newRetrier(cfg, resource, asked)
	for {
		a, err := retries.nextAttempt(ctx)
		if err != nil {
			return nil, retries.attempts, err
		}

		// 1. Note the time, from which a grant's validity counts.
		start := cfg.now()

		// 2. Ask all nodes at once: SET key token NX PX ttl, in script/free.lua.
		a.askAll(ctx, start)

		// 3. Count the votes until a quorum has granted, and check that some validity is left.
		var won lease
		quorum, failed := a.awaitQuorum(ctx)
		if failed == nil {
			won, failed = a.confirm(ctx, quorum)
		}
		if failed == nil {
			return a.hold(ctx, won), retries.attempts, nil
		}

		// 4. On failure, release the token on every node that may have stored it.
		a.abandon()

		if err := retries.pauseAfter(ctx, a, failed); err != nil {
			return nil, retries.attempts, err
		}
	}
}

// check validates a request before anything is sent.
func (l *Locker) check(cfg *config, resource string) error {
	if cfg != &l.cfg { // which New has validated
		if err := cfg.validate(); err != nil {
			return err
		}
		if cfg.prefix != l.cfg.prefix || cfg.durable != l.cfg.durable || cfg.trustRestarts != l.cfg.trustRestarts {
			return errors.New("lockcore: the prefix, durability and trusted restarts apply to the whole Locker; " +
				"pass these options to New")
		}
	}

	if err := checkResource(cfg.prefix, resource); err != nil {
		return fmt.Errorf("lockcore: %w", err)
	}
	if l.voters[0].Topology() == node.Cluster && !sharesSlot(Key(cfg.prefix, resource)) {
		return fmt.Errorf("lockcore: on a cluster a resource name with a '}' needs a hash tag, " +
			"such as {orders}:42, so that all of the lock's keys are on one shard")
	}
	return nil
}
