package lockcore

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dlock/lockcore/oneline"
)

// Do acquires the lock as Acquire does, calls work, and releases the lock, even if work
// panics or ctx is done. The context of work has the values and the deadline of ctx, and
// is canceled when the lock ends; context.Cause reports why. fence is [Lock.Fence].
//
// If the lock was not acquired, work is not called and Do returns the error of Acquire.
// [ErrNotAcquired] always means that work was not called, see [WorkError]. Otherwise Do
// returns the error of work, joined with a *LostError if the lock was lost meanwhile, or
// with [ErrNotKept], even if work returned nil. Do ignores a release that reaches too few
// nodes: the work ran under the lock, which expires with its TTL.
//
// Locks are not reentrant: if work acquires its own lock, it waits like any other client.
func (l *Locker) Do(
	ctx context.Context, name string, work func(ctx context.Context, fence int64) error, opts ...Option,
) error {
	if work == nil {
		return errNoWork
	}
	withFence := func(ctx context.Context, locks []*Lock) error { return work(ctx, locks[0].Fence()) }
	return matchingContext(ctx, l.do(ctx, []string{name}, withFence, opts))
}

// DoAll is like [Locker.Do] for several locks. work receives the fencing token of each name,
// and a context that is canceled when any of the locks ends. Duplicate names are ignored.
//
// The locks are acquired in the order of their names, so calls of DoAll cannot deadlock.
// DoAll holds earlier locks while it waits for a later one, and [WithWait] limits the total
// wait. If a lock cannot be acquired, or is lost before all are acquired, the others are
// released immediately and work is not called.
func (l *Locker) DoAll(
	ctx context.Context,
	names []string,
	work func(ctx context.Context, fences map[string]int64) error,
	opts ...Option,
) error {
	if work == nil {
		return errNoWork
	}
	withFences := func(ctx context.Context, locks []*Lock) error {
		fences := make(map[string]int64, len(locks))
		for _, k := range locks {
			fences[k.resource] = k.Fence()
		}
		return work(ctx, fences)
	}
	return matchingContext(ctx, l.do(ctx, names, withFences, opts))
}

var errNoWork = errors.New("lockcore: the work function is nil; pass the function to run under the lock")

type task func(context.Context, []*Lock) error

func (l *Locker) do(ctx context.Context, names []string, work task, opts []Option) error {
	if len(names) == 0 {
		return errors.New("lockcore: no lock name given; pass at least one")
	}
	cfg := l.cfg.with(opts)
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range names {
		if err := l.check(&cfg, name); err != nil {
			return err
		}
	}

	g := guard{ctx: ctx}
	asked := cfg.now()
	for _, name := range names {
		rest := func(c *config) {
			*c = cfg
			waited := cfg.now().Sub(asked)
			c.wait -= waited
			if c.wait <= 0 { // an earlier lock may have met a quarantine
				c.wait = max(0, c.wait+c.quarantineWait)
				c.quarantineWait = 0
			}
			if cfg.wait > 0 {
				c.waitedBefore = waited
			}
		}
		k, err := l.acquireObserved(g.ctx, name, rest)
		if err != nil {
			_ = g.release() // a loss has ended g.ctx, so err tells of it
			return err
		}
		g.add(k)
	}

	worked, ended := g.run(work)
	if errors.Is(worked, ErrNotAcquired) {
		worked = &WorkError{worked}
	}
	if ended == nil || errors.Is(worked, ended) {
		return worked
	}
	return joined(worked, ended)
}

// guard is the locks of one piece of work.
type guard struct {
	ctx   context.Context // ends with any of the locks
	locks []*Lock
	began time.Time // when the work began; zero until then
}

func (g *guard) add(k *Lock) {
	g.ctx = k.Within(g.ctx)
	g.locks = append(g.locks, k)
}

// run calls work unless it is too late for that, and releases the locks. It returns the
// error of work, and what went wrong besides.
func (g *guard) run(work task) (worked, ended error) {
	defer func() {
		if err := g.release(); ended == nil {
			ended = err
		}
	}()

	for _, k := range g.locks {
		if !k.Valid() {
			k.runWatchdog() // ends the lock, whose alarm is late after a pause of the process
		}
		if err := k.Err(); err != nil {
			return nil, err
		}
	}
	if err := context.Cause(g.ctx); err != nil {
		return nil, err
	}

	g.began = g.locks[0].cfg.now()
	return work(g.ctx, g.locks), nil
}

// release lets go of all locks at once, so that nodes which hang are waited for only once.
func (g *guard) release() error {
	errs := make([]error, len(g.locks))
	delay := g.delay()
	one := func(i int) {
		k := g.locks[i]
		if err := k.finish(g.ctx, g.holdStart(k, delay)); !errors.Is(err, ErrNotReleased) {
			errs[i] = err
		}
	}
	if len(g.locks) == 1 {
		one(0)
		return errs[0]
	}

	var all sync.WaitGroup
	for i := range g.locks {
		all.Go(func() { one(i) })
	}
	all.Wait()
	return oneline.Join(errs...)
}

// WorkError wraps an error of work that matches [ErrNotAcquired], for example because work
// failed to acquire another lock. Without it, the caller of Do or DoAll would conclude that
// work was not called. errors.Is and errors.As match everything in Err except ErrNotAcquired
// and *NotAcquiredError.
type WorkError struct{ Err error }

func (e *WorkError) Error() string { return e.Err.Error() }

// Is reports whether Err matches target. It reports false for [ErrNotAcquired].
func (e *WorkError) Is(target error) bool {
	return target != ErrNotAcquired && errors.Is(e.Err, target)
}

// As calls errors.As on Err. It reports false for a *NotAcquiredError.
func (e *WorkError) As(target any) bool {
	_, hidden := target.(**NotAcquiredError)
	return !hidden && errors.As(e.Err, target)
}
