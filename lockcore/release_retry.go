package lockcore

import (
	"context"
	"errors"
	"time"
)

// Bounds of trying again to release a token on a node that did not answer.
const (
	minReleaseRetry = 20 * time.Millisecond
	maxReleaseRetry = time.Second
	// maxReleaseRetries bounds how many tokens are retried on one node at a time. Any
	// others expire with their TTL.
	maxReleaseRetries = 1000
)

// afterRelease follows node i's first reply to a release. After a transient error the release
// is retried in the background for as long as the key may live. Otherwise nodes that
// restart one after the other would each keep the token being released, and together
// block the lock for a TTL. The replies go to pending, which is nil for a token that never held the lock.
func (l *Locker) afterRelease(i int, e *entry, fence int64, late time.Duration, a answer, pending *pendingRelease) {
	if a.gap > 0 {
		l.background.Go(func() { l.endGap(i, e) })
	}
	if !mayPass(a.err) {
		return
	}

	retries := l.voters[i].releaseRetries
	if retries.Add(1) > maxReleaseRetries {
		retries.Add(-1)
		return
	}
	l.background.Go(func() {
		defer retries.Add(-1)
		l.retryRelease(i, e, fence, late, pending)
	})
}

func (l *Locker) retryRelease(i int, e *entry, fence int64, late time.Duration, pending *pendingRelease) {
	timer := time.NewTimer(minReleaseRetry)
	defer timer.Stop()
	over := time.NewTimer(time.Duration(e.terms.ttl) * time.Millisecond)
	defer over.Stop()
	answers := make(chan answer, 1)
	report := func(a answer) { answers <- a }
	send := func(replied func(answer)) { l.voters[i].release(e, fence, late, noGap, 0, replied) }
	for pause := minReleaseRetry; ; pause = min(2*pause, maxReleaseRetry) {
		select {
		case <-timer.C:
		case <-over.C:
			return
		case <-l.closing:
			return
		}
		send(report)
		a := <-answers
		if pending != nil {
			l.single.reinstateForRelease(pending.lock, a, func() { send(report) }, report)
			a = <-answers
			pending.keepLaterReply(i, a)
		}
		if !mayPass(a.err) {
			return
		}
		timer.Reset(pause)
	}
}

// AwaitRelease is [Lock.Release] for a program that is about to exit, which ends the retries in the background.
// If too few nodes are reachable, it waits for those retries until they have ended or ctx is done, and returns
// the result as of then. It does not wait if a quorum rejects the release for good.
//
// After such a wait, a *LostError means only that the key is gone: a request without a reply may have deleted it.
func (k *Lock) AwaitRelease(ctx context.Context) error {
	err := k.Release(ctx)
	kept, isKept := errors.AsType[*NotReleasedError](err)
	if !isKept {
		return err
	}

	limited, cancel := context.WithTimeout(ctx, kept.Within)
	defer cancel()
	round := k.failedRelease.awaitRetries(limited)
	for i, a := range round.got {
		if a != nil && a.err == nil {
			k.locker.voters[i].unreleased.Store(nil)
		}
	}
	err = k.releaseError(round)
	if errors.Is(err, ErrNotReleased) {
		return cutShort(ctx, err)
	}
	return err
}

// awaitRetries returns each node's last reply.
func (r *pendingRelease) awaitRetries(ctx context.Context) roundResult {
	l := r.attempt.locker
	poll := time.NewTicker(minReleaseRetry)
	defer poll.Stop()
	var lastRetries <-chan time.Time // a node that stays down must not hold up the program
	for {
		round := r.newest()
		if !r.isWorthAwaiting(round) {
			return round
		}
		if lastRetries == nil && round.ours+round.no >= l.quorum {
			lastRetries = time.After(maxReleaseRetry * 5 / 4)
		}
		select {
		case <-poll.C:
		case <-lastRetries:
			return r.newest()
		case <-ctx.Done():
			return r.newest()
		case <-l.closing:
			return r.newest()
		}
	}
}

// isWorthAwaiting reports whether a node is still retried, and a quorum is possible. Nodes beyond the quorum
// count too: after a common outage they reply a little later, and would otherwise keep the key.
func (r *pendingRelease) isWorthAwaiting(round roundResult) bool {
	retried := 0
	for _, n := range r.lock.silent(round.got) {
		if mayPass(n.Err) {
			retried++
		}
	}
	return retried > 0 && round.ours+round.no+retried >= r.attempt.locker.quorum
}

// keepLaterReply keeps a reply that is not part of the round, unless that has released the lock.
func (r *pendingRelease) keepLaterReply(i int, a answer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.round.ours >= r.attempt.locker.quorum {
		return
	}
	if r.later == nil {
		r.later = make(map[int]answer)
	}
	r.later[i] = a
}

// newest counts each node once, with its last reply.
func (r *pendingRelease) newest() roundResult {
	r.mu.Lock()
	defer r.mu.Unlock()
	round := roundResult{got: make([]*answer, len(r.round.got))}
	for i, first := range r.round.got {
		a, isLater := r.later[i]
		switch {
		case isLater:
			round.add(indexedAnswer{i, a})
		case first != nil:
			round.add(indexedAnswer{i, *first})
		}
	}
	return round
}
