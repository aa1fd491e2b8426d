package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
)

// This file has the fault "stuck": a worker acquires a lock with a long TTL, and dies.

// StuckLock is the progress of the fault "stuck".
type StuckLock struct {
	// Worker is the holder. Until Since, it is the fault's target, which may be [Holder].
	Worker          string
	Resource, Token string
	TTL             time.Duration
	// Injected is when the fault was requested, Since when the worker died with the lock, and Ended
	// when the lock was found removed or expired. Each is zero until then.
	Injected, Since, Ended time.Time
	// Expired says that it lasted for its whole TTL.
	Expired bool
	// Lost says that the lock has not been seen on a quorum since a fault that can delete its keys.
	Lost bool
	// Queued is how many workers were waiting for it when it ended, and Next is its next holder.
	Queued int
	Next   string
}

// Active reports whether the lock is stuck, or is about to be.
func (s StuckLock) Active() bool { return !s.Injected.IsZero() && s.Ended.IsZero() }

// Held reports whether the dead worker has the lock.
func (s StuckLock) Held() bool { return !s.Since.IsZero() && s.Ended.IsZero() }

// Key is the lock's key in Redis.
func (s StuckLock) Key() string { return lockcore.Key(lockcore.DefaultPrefix, s.Resource) }

// CanGetStuck reports whether the mode supports the fault "stuck", which needs a TTL for each acquisition.
func (m Mode) CanGetStuck() bool { return slices.Contains(votes, m.Base()) }

// stuckFault is the state of the fault in the present round. Demo.mu guards it.
type stuckFault struct {
	StuckLock
	// validUntil is shortly before the lock expires.
	validUntil time.Time
	// victim is the worker that has requested a lock with the long TTL, or "".
	victim string
	// lossesBegun and lossesDone count the faults that can delete the lock's keys.
	lossesBegun, lossesDone int
}

const (
	// For freeLockWait, the fault passes over workers that would have to queue, so that it happens soon.
	freeLockWait = 3 * time.Second
	// crashDelay lets the acquisition reach the nodes that the quorum did not need.
	crashDelay = 300 * time.Millisecond
	stuckPoll  = 200 * time.Millisecond
)

func injectStuck(_ context.Context, d *Demo, target string, ttl time.Duration) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.round == nil || !d.mode.CanGetStuck():
		return errors.New("this fault needs dlock's own lock; use a mode such as redlock")
	case ttl < d.setup.ttl || ttl > MaxTTL:
		return fmt.Errorf("the TTL must be between %v and %v", d.setup.ttl, MaxTTL)
	case d.stuck.Active():
		return errors.New("a lock is already stuck; release it first")
	}
	d.stuck = stuckFault{StuckLock: StuckLock{Worker: target, TTL: ttl, Injected: time.Now()}}
	return nil
}

// takeStuckFault returns the long TTL if the worker is to die with the lock that it now requests, or else 0.
func (w *worker) takeStuckFault(resource string) time.Duration {
	d := w.demo
	d.mu.Lock()
	defer d.mu.Unlock()
	s := &d.stuck
	isTarget := s.Worker == Holder || s.Worker == w.name
	if !isTarget || s.victim != "" {
		return 0
	}
	if s.Worker == Holder && time.Since(s.Injected) < freeLockWait && d.checker.inside(resource) != "" {
		return 0
	}
	s.victim = w.name
	return s.TTL
}

// beginStuck records the victim's lock. It reports false if the fault was healed while the worker waited,
// or if lock is nil, in which case the fault waits for another request.
func (w *worker) beginStuck(lock *lockcore.Lock) bool {
	d := w.demo
	d.mu.Lock()
	defer d.mu.Unlock()
	s := &d.stuck
	if s.victim != w.name {
		return false
	}
	if lock == nil {
		s.victim = ""
		return false
	}
	s.Worker = w.name
	s.Resource = lock.Resource()
	s.Token = lock.Token().String()
	s.Since = time.Now()
	s.validUntil = s.Since.Add(lock.Remaining())
	d.abandoned = append(d.abandoned, s.StuckLock)
	return true
}

// acquireToAbandon returns the lock with a long TTL if the worker is to die with it, and otherwise nil.
func (w *worker) acquireToAbandon(ctx context.Context, resource string) (*lockcore.Lock, error) {
	ttl := w.takeStuckFault(resource)
	if ttl == 0 {
		return nil, nil
	}
	lock, err := w.acquire(ctx, resource, ttl, 0)
	if err == nil {
		sleep(ctx, crashDelay)
	}
	if w.beginStuck(lock) {
		return lock, nil
	}
	if err == nil {
		_ = lock.Release(ctx) // the lock core keeps trying on the nodes that do not reply
	}
	return nil, err
}

// stayDead delays the worker's restart while its lock is stuck, so that the holder's name is that of no
// running worker.
func (w *worker) stayDead(ctx context.Context) {
	poll(ctx, MaxTTL, stuckPoll, func() bool {
		s := w.demo.stuckLock()
		return !s.Held() || s.Worker != w.name
	})
}

func (d *Demo) stuckLock() StuckLock {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.stuck.StuckLock
}

// endStuckIfAcquired ends a stuck lock that a worker has acquired again.
func (d *Demo) endStuckIfAcquired(worker, resource string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stuck.Resource == resource && d.stuck.Next == "" {
		d.endStuck()
		d.stuck.Next = worker
	}
}

// endStuck records that the stuck lock is gone. The caller holds mu.
func (d *Demo) endStuck() {
	s := &d.stuck
	if !s.Held() {
		return
	}
	s.Ended = time.Now()
	s.Expired = !s.Ended.Before(s.validUntil)
	s.Queued = 0
	for _, w := range d.workers {
		if w.State == Waiting && w.Resource == s.Resource {
			s.Queued++
		}
	}
}

// followStuck reads the stuck lock until it has a new holder. Any client may release it, or undo that.
func (d *Demo) followStuck(r *round) {
	for sleep(r.ctx, stuckPoll) {
		d.mu.Lock()
		s := d.stuck
		d.mu.Unlock()
		if s.Since.IsZero() || s.Next != "" {
			continue
		}
		held, gone := d.readStuck(r, s.StuckLock)
		d.mu.Lock()
		switch {
		case d.stuck != s: // the replies are outdated
		case gone:
			d.endStuck()
		case held:
			d.stuck.Ended = time.Time{}
			d.stuck.Lost = s.lossesBegun > s.lossesDone
		}
		d.mu.Unlock()
	}
}

// beginLoss marks the stuck lock as lost if the fault can delete its keys, because a waiter may acquire it
// before the fault returns. After done, followStuck clears the mark of a lock that is still there.
func (d *Demo) beginLoss(f FaultInfo) (done func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stuck.Held() && slices.Contains(f.VoidsExclusion, d.mode.Base()) {
		d.stuck.Lost = true
		d.stuck.lossesBegun++
	}
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.stuck.lossesDone = d.stuck.lossesBegun
	}
}

// readStuck reports whether a quorum of the nodes has the lock's token, and whether a quorum does not.
func (d *Demo) readStuck(r *round, s StuckLock) (held, gone bool) {
	var with, without int
	for _, n := range d.lockServers() {
		if !d.standsOn(r, n.Name()) {
			continue
		}
		value, err := n.Client().Get(r.ctx, s.Key()).Result()
		if value == s.Token {
			with++
		} else if err == nil || errors.Is(err, redis.Nil) {
			without++
		}
	}
	quorum := 1
	if d.outvotes(r.mode.Mode) {
		quorum = lockcore.Quorum(d.config.Nodes)
	}
	return with >= quorum, without >= quorum
}

// healStuck cancels the fault or removes its lock, and reports whether the target had the fault.
func (d *Demo) healStuck(ctx context.Context, target string) bool {
	d.mu.Lock()
	hasFault := d.stuck.Active() && (target == Holder || target == d.stuck.Worker)
	if hasFault {
		d.stuck = stuckFault{}
	}
	d.mu.Unlock()
	if hasFault {
		d.sweepAbandoned(ctx)
	}
	return hasFault
}

// forgetEndedStuck drops the record of a stuck lock that is gone, so that the next scene does not tell of it.
func (d *Demo) forgetEndedStuck() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.stuck.Active() {
		d.stuck = stuckFault{}
	}
}

// sweepAbandoned deletes the keys of the locks that are no longer meant to be stuck. A node that was
// down when they were removed would keep them for their long TTL.
func (d *Demo) sweepAbandoned(ctx context.Context) {
	const deleteIfEqual = `if redis.call("GET", KEYS[1]) == ARGV[1] then redis.call("DEL", KEYS[1]) end return 0`
	d.mu.Lock()
	ended := slices.DeleteFunc(slices.Clone(d.abandoned), func(s StuckLock) bool {
		return d.stuck.Held() && s.Token == d.stuck.Token
	})
	d.mu.Unlock()
	for _, s := range ended {
		for _, n := range d.lockServers() {
			// After a failure, the node's next restart or resume sweeps again.
			_ = resend(n, func() error { return n.Client().Eval(ctx, deleteIfEqual, []string{s.Key()}, s.Token).Err() })
		}
	}
}

// BeforeRelease tells the checker that the user force-releases the hold with this token. Unless its holder is
// the dead worker of a [StuckLock], that voids mutual exclusion, so an overlap is no longer the mode's fault.
func (d *Demo) BeforeRelease(token string) {
	if token != d.stuckLock().Token {
		f, _ := FindFault("evict")
		f.Name = "force-release"
		d.void(f, "")
	}
}
