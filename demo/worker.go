package demo

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/fence"
)

// secondLock is how long a worker that holds one lock waits for another before
// it gives up and lets go.
const secondLock = 2 * time.Second

// rebirth is how long after a crash a worker comes back as a new process.
const rebirth = 500 * time.Millisecond

// worker is one contending client: it thinks, asks for a lock, works under it
// and releases it, over and over.
type worker struct {
	demo   *Demo
	index  int
	name   string
	client *client
	rand   *rand.Rand
	round  *round // the one it is in
	// purchase is its current job in the flash sale, nil in other scenarios.
	purchase *purchase
	// counted is what the tally has of its present visit.
	counted struct{ visit, double, violation bool }
}

// order is what a fault tells a worker to suffer at its next moment inside.
type order struct {
	crash bool
	stop  time.Duration
	since time.Time
	// resume, if not nil, is closed to end the stop early.
	resume <-chan struct{}
}

// nap is a stopped worker's sleep.
type nap struct {
	since time.Time
	woken chan struct{} // closed to wake it
}

func (w *worker) run(ctx context.Context) {
	defer func() { w.client.close() }()
	for {
		r := w.demo.enter(w.index)
		if r == nil {
			return
		}
		first := w.round == nil
		w.round = r
		spare := context.AfterFunc(r.overdue, w.client.hangUp)
		err := func() error {
			defer r.turns.Done() // also when it panics
			if first {
				// A short pause, so that a newcomer sees locks at once and not
				// all of them in one moment.
				sleep(r.ctx, w.between(0, min(300*time.Millisecond, r.idle[1])))
			}
			return w.turn(r.ctx)
		}()
		crashed := errors.Is(err, errCrashed)
		if spare() && !crashed {
			continue
		}
		if crashed {
			w.demo.set(w, Crashed, "", 0, "its lock was not released")
		}
		if ctx.Err() != nil || !w.reborn(r.ctx) {
			return
		}
	}
}

// reborn comes back as a new process, with new connections: after a while, or
// when ctx ends.
func (w *worker) reborn(ctx context.Context) bool {
	w.client.close()
	w.stayDead(ctx)
	sleep(ctx, rebirth)
	fresh, err := w.demo.connect(w.name)
	if err != nil {
		w.demo.fail(err)
		return false
	}
	w.client = fresh
	return true
}

// turn is one job from asking to resting.
func (w *worker) turn(ctx context.Context) error {
	d := w.demo
	if !w.round.awaitBuyer() {
		return nil
	}
	w.purchase = nil
	j := jobs[w.round.job](w)
	note := ""
	if other := d.checker.inside(j.locks[0]); other != "" {
		w.round.count(func(t *tally) { t.Contended++ })
		note = other + " is in the critical section"
	}
	d.waits.join(w)
	d.set(w, Waiting, j.locks[0], 0, note)
	r := w.round
	w.counted.visit, w.counted.double, w.counted.violation = false, false, false
	r.count(func(t *tally) { t.progress.ask(w.index, r.now()) })
	did := false
	err := w.lock(ctx, j, nil, func(ctx context.Context, got []held) (err error) {
		r.count(func(t *tally) { t.progress.endWait(w.index, r.now()) })
		w.working(1)
		defer w.working(-1)
		did, err = w.visit(ctx, j, got)
		return err
	})
	r.count(func(t *tally) {
		if t.progress.endWait(w.index, r.now()) && ctx.Err() != nil {
			t.Unserved++
		}
		switch {
		case err == nil:
			t.Operations++
			if did {
				t.Writes++
			}
		case errors.Is(err, fence.ErrStale):
			t.Refused++
		case errors.Is(err, errGaveUp):
			t.GaveUp++
		case errors.Is(err, errCrashed):
			t.Died++
		case errors.Is(err, errSceneChanged):
		case ctx.Err() == nil && !lost(err):
			t.Failed++
		}
	})
	switch {
	case errors.Is(err, errCrashed):
		return err
	case errors.Is(err, fence.ErrStale):
		d.set(w, Lost, j.locks[0], 0, "its write was rejected: "+err.Error())
		d.note("the database rejected a write by " + w.name + ": stale fencing token")
		sleep(ctx, min(time.Second, w.round.ttl/4))
	case lost(err):
		sleep(ctx, min(time.Second, w.round.ttl/4))
	case err == nil && j.done != nil:
		j.done(did)
	}
	if rest := w.round.rest(w.rand); rest > 0 {
		d.set(w, Idle, "", 0, "")
		sleep(ctx, rest)
	}
	return nil
}

// working tells the tally that one worker more, or less, is at work.
func (w *worker) working(more int) {
	w.round.count(func(t *tally) { t.progress.work(more, w.round.now()) })
}

// entered counts a visit and what the checker saw of it, each once however many
// locks, tries and other workers there are.
func (w *worker) entered(double, violation bool) {
	w.round.count(func(t *tally) {
		if !w.counted.visit {
			w.counted.visit = true
			t.Visits++
		}
		if double && t.mode.Excludes && !w.counted.double {
			w.counted.double = true
			t.DoubleEntries++
		}
		if violation && !w.counted.violation {
			w.counted.violation = true
			t.Violations++
			if len(t.voidedExclusion) == 0 {
				t.broken++
			}
		}
	})
}

// held is a resource that a worker is inside of.
type held struct {
	inside
	stay *stay
}

// lock takes the locks of a job one after the other and runs visit inside all
// of them.
func (w *worker) lock(ctx context.Context, j job, got []held, visit func(context.Context, []held) error) error {
	i := len(got)
	if i == len(j.locks) {
		return visit(ctx, got)
	}
	var patience time.Duration
	if i > 0 {
		if j.together && w.round.mode.Locks() {
			w.awaitTable(ctx)
		}
		if !sleep(ctx, j.between) {
			return ctx.Err()
		}
		w.demo.set(w, Waiting, j.locks[i], got[0].fence, "holds "+j.locks[i-1])
		patience = secondLock
		if circle := got[i-1].stay.want(j.locks[i]); circle != nil {
			w.round.count(func(t *tally) { t.Deadlocks, t.circle = t.Deadlocks+1, circle })
		}
	}
	r := w.round // the end of the lock may be noted when the worker is in the next one
	return ways[r.mode.Mode](ctx, w, j.locks[i], j.items[i], patience, func(ctx context.Context, in inside) error {
		if err := r.ctx.Err(); err != nil {
			return err
		}
		if i > 0 {
			got[i-1].stay.want("")
		}
		// What is done inside ends with the lock and with the round.
		ctx, done := context.WithCancel(ctx)
		defer done()
		defer context.AfterFunc(r.ctx, done)()

		s, double, violation := w.demo.checker.enter(j.locks[i], w.name, in)
		defer s.leave()
		noteEnd := func() {
			if ctx.Err() != nil && r.ctx.Err() == nil {
				s.noteLockEnded(context.Cause(ctx))
			}
		}
		defer noteEnd() // a running worker may leave before AfterFunc has run
		defer context.AfterFunc(ctx, noteEnd)()
		w.entered(double, violation)
		if in.abandoned {
			return crash([]held{{in, s}})
		}
		in.rows = witnessed{w.purchase.through(in), s, j.items[i]}
		return w.lock(ctx, j, append(got, held{in, s}), visit)
	})
}

// visit reads, works and writes. It reports whether it wrote.
func (w *worker) visit(ctx context.Context, j job, got []held) (did bool, err error) {
	if j.change == nil {
		w.demo.set(w, Working, j.locks[0], got[0].fence, "")
		_, err := w.work(ctx, got, j.inside)
		return false, err
	}
	type act struct {
		read  store.Item
		entry store.Entry
		rows  store.Access
	}
	var acts []act
	for _, h := range got {
		read, err := h.rows.Read(ctx)
		if err != nil {
			return false, err
		}
		if entry, ok := j.change(read); ok {
			entry.Worker = w.name
			acts = append(acts, act{read, entry, h.rows})
		}
	}
	if len(acts) == 0 {
		return false, nil
	}
	w.demo.set(w, Working, j.locks[0], got[0].fence, "")
	if ctx, err = w.work(ctx, got, j.inside); err != nil {
		return false, err
	}
	for _, a := range acts {
		if err := a.rows.Write(ctx, a.read, a.entry); err != nil {
			return false, err
		}
	}
	return true, nil
}

// work is inside for d, or until ctx ends. The context it returns is the one
// to go on with: a worker that was stopped wakes in the middle of what it was
// about to do, and writes before it can learn that its lock is gone.
func (w *worker) work(ctx context.Context, got []held, d time.Duration) (context.Context, error) {
	switch o := w.takeOrder(false); {
	case o.crash:
		return ctx, crash(got)
	case o.stop > 0:
		for _, h := range got {
			h.stay.note(func(v *Visit) { v.StoppedAt = time.Now() })
		}
		w.demo.set(w, Stopped, got[0].stay.Resource, got[0].fence, "cannot renew its lock")
		w.round.count(func(t *tally) { t.Stalled++ })
		w.stop(o)
		for _, h := range got {
			h.stay.note(func(v *Visit) { v.WokenAt = time.Now() })
		}
		if err := w.round.ctx.Err(); err != nil {
			return ctx, err
		}
		return context.WithoutCancel(ctx), nil
	}
	if !sleep(ctx, d) {
		return ctx, ctx.Err()
	}
	return ctx, nil
}

// crash records that the worker dies with these locks, and returns errCrashed.
func crash(got []held) error {
	for _, h := range got {
		var expires time.Time
		if h.left != nil {
			expires = time.Now().Add(h.left())
		}
		h.stay.note(func(v *Visit) { v.Died, v.Expires = true, cmp.Or(v.Expires, expires) })
	}
	return errCrashed
}

// stop keeps the process from reaching anything or being reached until it is
// woken, the time is over, or the round is.
func (w *worker) stop(o order) {
	w.working(-1)
	defer w.working(1)
	w.client.cable.Cut()
	defer w.client.cable.Heal()
	woken := w.demo.sleeping(w.name)
	defer w.demo.awake(w.name)
	select {
	case <-time.After(o.stop):
	case <-o.resume:
	case <-woken:
	case <-w.round.ctx.Done():
	}
}

func (w *worker) between(low, high time.Duration) time.Duration {
	return low + time.Duration(w.rand.Int64N(int64(high-low)+1))
}

// sleep waits for d and reports true, or false as soon as ctx has ended.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// poll asks ok once a period, and reports whether it said yes before the limit or the end of ctx.
func poll(ctx context.Context, limit, period time.Duration, ok func() bool) bool {
	for deadline := time.Now().Add(limit); !ok(); {
		if time.Now().After(deadline) || !sleep(ctx, period) {
			return false
		}
	}
	return true
}

// lost tells whether an error is that of a lost lock.
func lost(err error) bool { return errors.Is(err, lockcore.ErrLost) }
