package lockcore

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"time"
)

const (
	// standbyPause is the longest time between two reads by a standby.
	standbyPause = time.Second
	// rejectedFor is how long nodes that have served may reject a candidate before Lead ends.
	// A fail-over or a change of password looks like that for a while.
	rejectedFor = time.Minute
)

// Lead runs a leader election: of all callers of Lead with one name, one at a time runs
// work, as in [Locker.Do]. work must return when its context is done. If the lock was lost,
// Lead discards the error of work and campaigns again, through outages of any length. So
// work is called once per term, each time with a larger fencing token.
//
// Lead releases the lock and returns
//   - the result of work, which may be nil, if work returns while it is the leader;
//   - an error that matches ctx.Err() and its cause when ctx is done, joined with any other error of work;
//   - [ErrClosed], or an error for an invalid argument;
//   - a *NoQuorumError if too many nodes reject this client, as for a wrong password:
//     immediately if no request of this call has succeeded, otherwise after a minute.
//
// Standbys do not queue, so the inspector does not flag the leader as blocking. They poll once
// or twice a second, and more often with a TTL below 3 s. An [Observer] is notified of grants,
// losses and outages; a poll is not reported as a failed acquisition. WithMaxHold limits a term.
// WithWait, WithMinHold and WithWatchdog are ignored.
func (l *Locker) Lead(
	ctx context.Context, name string, work func(ctx context.Context, fence int64) error, opts ...Option,
) error {
	if work == nil {
		return errNoWork
	}
	withFence := func(ctx context.Context, locks []*Lock) error { return work(ctx, locks[0].Fence()) }
	return matchingContext(ctx, l.lead(ctx, name, withFence, opts))
}

func (l *Locker) lead(ctx context.Context, name string, work task, opts []Option) error {
	cfg := l.cfg.with(opts)
	cfg.wait = 0
	cfg.revotes = 0
	cfg.minHold = 0
	cfg.watchdog = true
	if err := l.check(&cfg, name); err != nil {
		return err
	}

	served := false
	var rejected time.Time // since when; zero while the nodes do not reject us
	for {
		k, err := l.campaign(ctx, &cfg, name, served)
		served = served || err == nil
		switch {
		case !l.rejects(err):
			rejected = time.Time{}
		case served && rejected.IsZero():
			rejected = cfg.now()
		case !served || cfg.now().Sub(rejected) >= rejectedFor:
			return err
		}

		if k != nil {
			g := guard{ctx: ctx}
			g.add(k)
			worked, ended := g.run(work)
			if cause := context.Cause(ctx); cause != nil {
				if errors.Is(worked, ctx.Err()) {
					return cause
				}
				return joined(worked, cause)
			}
			if ended == nil {
				return worked
			}
		}

		pause := min(standbyPause, cfg.ttl/3)
		if err := l.sleep(ctx, pause/2+rand.N(pause/2+1)); err != nil {
			return err
		}
	}
}

// campaign asks for the lock once. It returns nil, nil if another client has it.
//
// With readFirst it asks only if there is no leader. An attempt takes a node that the
// leader has lost, which gets in the way of the leader's put-back. Only the attempt
// shows whether this client may lock at all, so a candidate begins with an attempt.
func (l *Locker) campaign(ctx context.Context, cfg *config, name string, readFirst bool) (*Lock, error) {
	if readFirst {
		if h, err := l.Holder(ctx, name); err == nil && h.Held {
			return nil, nil
		}
	}

	asked := cfg.now()
	k, attempts, err := l.acquire(ctx, cfg, name, asked)
	if errors.Is(err, ErrNotAcquired) {
		return nil, nil
	}
	cfg.observer.acquired(ctx, &l.reporter, Acquisition{
		Resource: name,
		Waited:   cfg.now().Sub(asked),
		Attempts: attempts,
		Err:      matchingContext(ctx, observedError(err)),
	})
	return k, err
}

// rejects reports whether no quorum is left beside the nodes whose failure does not pass by itself.
func (l *Locker) rejects(err error) bool {
	var few *NoQuorumError
	if !errors.As(err, &few) {
		return false
	}

	lasting := 0
	for _, n := range few.Nodes {
		_, waits := n.Err.(*QuarantineError)
		var untrusted *tls.CertificateVerificationError
		if !waits && !isTransient(n.Err) || errors.As(n.Err, &untrusted) {
			lasting++
		}
	}
	return lasting > len(l.voters)-l.quorum
}
