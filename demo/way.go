package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/fence"
	"dlock/lockcore/node"
)

// way is a mode at work: it lets a worker into a resource, runs visit, and lets it
// out again. ctx ends the waiting; patience, if not 0, bounds it. The error is that
// of visit, or says why the worker did not get in: errGaveUp, errSceneChanged, or that of ctx.
type way func(ctx context.Context, w *worker, resource, item string, patience time.Duration, visit func(context.Context, inside) error) error

// inside is what a worker has while it is inside a resource.
type inside struct {
	// fence is the grant's fencing token, 0 where there is none.
	fence int64
	// valid tells whether the worker has a lock whose time is not over.
	valid func() bool
	// left tells how long the lease lasts; it is nil where the worker knows of no lease.
	left func() time.Duration
	// expires is the end of a lease that nothing renews, zero for any other.
	expires time.Time
	// row is the item where the lock covers that item alone, "" where it
	// covers the whole resource.
	row string
	// rows is the way to the item. Its writes are refused or not according
	// to the mode.
	rows store.Access
	// abandoned says that the worker dies at once, and leaves a [StuckLock].
	abandoned bool
}

// errGaveUp is why a worker that already holds something did not wait longer.
var errGaveUp = errors.New("timed out waiting")

// errCrashed ends a visit of a worker that died in it. Nothing is given back.
var errCrashed = errors.New("the worker crashed")

func noLock() bool { return false }

// ways are the modes at work.
var ways = map[Mode]way{
	None:        noWay,
	Naive:       naiveWay,
	Single:      coreWay,
	Replica:     coreWay,
	Redlock:     coreWay,
	Fenced:      coreWay,
	Optimistic:  optimisticWay,
	Pessimistic: pessimisticWay,
	Advisory:    sessionWay,
	Etcd:        sessionWay,
	ZooKeeper:   sessionWay,
}

// noWay lets everybody in.
func noWay(ctx context.Context, w *worker, _, item string, _ time.Duration, visit func(context.Context, inside) error) error {
	return visit(ctx, inside{valid: noLock, rows: w.demo.store.Plain(w.round.run, item)})
}

// naivePoll is how long naiveWay waits between two tries, at most.
const naivePoll = 10 * time.Millisecond

// naiveWay is the lock that everybody writes first, with its three faults:
// two steps to take it, nobody's name in it, and a DEL that does not look.
func naiveWay(ctx context.Context, w *worker, resource, item string, patience time.Duration, visit func(context.Context, inside) error) error {
	redis := w.client.nodes[0].Client()
	key := lockcore.Key(lockcore.DefaultPrefix, resource)
	started := time.Now()
	var looked time.Time
	orphans, own := &w.round.orphans, claim{w.name, resource}
	for {
		orphans.step(own)
		took, err := redis.SetNX(ctx, key, w.name, 0).Result()
		if took {
			break
		}
		orphans.step(own)
		if err != nil {
			w.blocked(ctx, resource, err)
		} else if now := time.Now(); now.Sub(looked) > time.Second {
			looked = now
			w.held(ctx, redis, key, resource)
		}
		if patience > 0 && time.Since(started) > patience {
			return errGaveUp
		}
		if !sleep(ctx, time.Millisecond+time.Duration(rand.Int64N(int64(naivePoll)))) {
			return ctx.Err()
		}
	}
	defer orphans.step(own)
	orphans.found.Delete(resource)
	if w.takeOrder(true).crash {
		// Dead between the two steps: the key has no expiry, and nobody
		// will ever delete it.
		w.stuckBehind(resource)
		return errCrashed
	}
	ends := time.Now().Add(w.round.ttl.Truncate(time.Second)) // EXPIRE takes whole seconds
	redis.Expire(context.WithoutCancel(ctx), key, w.round.ttl)
	err := visit(ctx, inside{valid: func() bool { return time.Now().Before(ends) }, expires: ends, rows: w.demo.store.Plain(w.round.run, item)})
	if !errors.Is(err, errCrashed) {
		redis.Del(context.WithoutCancel(ctx), key)
	}
	return err
}

// held notes who is inside, as far as the key tells.
func (w *worker) held(ctx context.Context, redis redis.UniversalClient, key, resource string) {
	holder, err := redis.Get(ctx, key).Result()
	if err != nil {
		return // gone meanwhile
	}
	w.demo.set(w, Waiting, resource, 0, w.describeHolder(ctx, redis, key, claim{holder, resource}))
}

// patient is how long a worker waits that has nothing else to do: until it has
// the lock.
const patient = 24 * time.Hour

// coreWay is the lock core. In the mode [Fenced] the store is shown the fencing token.
func coreWay(ctx context.Context, w *worker, resource, item string, patience time.Duration, visit func(context.Context, inside) error) error {
	if patience == 0 { // the worker holds no other lock
		lock, err := w.acquireToAbandon(ctx, resource)
		if err != nil {
			return err
		}
		if lock != nil {
			return visit(lock.Context(), inside{fence: lock.Fence(), valid: lock.Valid, left: lock.Remaining, abandoned: true})
		}
	}
	lock, err := w.acquire(ctx, resource, w.round.ttl, patience)
	if err != nil {
		return err
	}
	w.demo.endStuckIfAcquired(w.name, resource)
	in := inside{fence: lock.Fence(), valid: lock.Valid, left: lock.Remaining, rows: w.demo.store.Plain(w.round.run, item)}
	if w.round.mode.Fenced {
		in.rows = w.demo.store.Fenced(w.round.run, item, lock.Fence())
	}
	err = visit(lock.Context(), in)
	if errors.Is(err, errCrashed) {
		return err
	}
	if lost, ok := errors.AsType[*lockcore.LostError](lock.Err()); ok {
		w.round.count(func(t *tally) { t.Losses++ })
		w.demo.set(w, Lost, resource, lock.Fence(), "lock lost: "+lost.Reason.Text())
		// Drivers have many words for a statement that was called off.
		if !errors.Is(err, fence.ErrStale) && !errors.Is(err, errGaveUp) {
			err = lost
		}
	}
	// Also if the lock is lost: some nodes may still have it.
	lock.Release(ctx)
	return err
}

// acquire waits until it has the lock or ctx ends, telling all the time why not.
func (w *worker) acquire(ctx context.Context, resource string, ttl, patience time.Duration) (*lockcore.Lock, error) {
	locker, err := w.client.locker(w.round.mode.Mode, w.demo)
	if err != nil {
		return nil, err
	}
	ctx, done := w.demo.waits.begin(ctx, w)
	defer done()
	refused := func(_ string, reason error) { w.blocked(ctx, resource, reason) }
	renewed := func(_ string, _ time.Duration, err error) {
		if err == nil {
			w.demo.history.addRenewal(w.name, resource)
		}
	}
	lock, err := locker.Acquire(ctx, resource, lockcore.WithWait(cmp.Or(patience, patient)),
		lockcore.WithTTL(ttl), lockcore.WithNodeTimeout(w.demo.config.nodeTimeout(w.round.setup)),
		lockcore.WithObserver(lockcore.Observer{Refused: refused, Renewed: renewed}))
	switch {
	case err == nil:
		return lock, nil
	case errors.Is(context.Cause(ctx), errSceneChanged):
		return nil, errSceneChanged
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	w.blocked(ctx, resource, err)
	return nil, errGaveUp
}

// blocked notes why a worker did not get in.
func (w *worker) blocked(ctx context.Context, resource string, err error) {
	if ctx.Err() != nil {
		return
	}
	var nq *lockcore.NoQuorumError
	var held *lockcore.NotAcquiredError
	note := node.Explain(err)
	switch {
	case errors.As(err, &nq):
		note = fmt.Sprintf("no quorum: needs %d of %d nodes, reached %d", nq.Need, nq.Of, nq.Reached)
		if nq.Of == 1 && len(nq.Nodes) == 1 {
			note = "its only node failed: " + node.Explain(nq.Nodes[0].Err)
		}
	case errors.As(err, &held) && held.Owner != "":
		note = held.Owner + " holds the lock"
	case errors.As(err, &held):
		note = "another client holds the lock"
	}
	if held == nil {
		w.round.count(func(t *tally) { t.NoQuorum, t.refusal = t.NoQuorum+1, note })
	}
	w.demo.set(w, Waiting, resource, 0, note)
}

// optimisticWay lets everybody in and has the store refuse all but one.
func optimisticWay(ctx context.Context, w *worker, _, item string, _ time.Duration, visit func(context.Context, inside) error) error {
	for {
		err := visit(ctx, inside{valid: noLock, rows: w.demo.store.Versioned(w.round.run, item)})
		if !errors.Is(err, store.ErrConflict) {
			return err
		}
		w.round.count(func(t *tally) { t.Conflicts++ })
		// The one that wins goes on; the others look again.
		if !sleep(ctx, time.Duration(rand.Int64N(int64(time.Millisecond)))) {
			return ctx.Err()
		}
	}
}

// pessimisticWay has the database lock the row.
func pessimisticWay(ctx context.Context, w *worker, _, item string, _ time.Duration, visit func(context.Context, inside) error) error {
	return w.demo.store.Exclusive(ctx, w.round.run, item, func(rows store.Access) error {
		// The transaction, and so the lock, ends with ctx.
		return visit(ctx, inside{valid: func() bool { return ctx.Err() == nil }, row: item, rows: rows})
	})
}
