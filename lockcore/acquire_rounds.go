package lockcore

import (
	"context"
	"time"
)

// rounds is the state of one call of awaitQuorum. A round is one request to each node, and their replies. It is
// open until all have come or the node timeout has passed, and then closed until the next poll. A handover
// can complete a quorum in either state.
type rounds struct {
	attempt *attempt
	waits   waits
	open    bool
	events  []event // of the last wait; the mailbox reuses the memory

	markerWaits int  // rounds that were repeated for a node's marker
	repeated    bool // a round was repeated because it was slow
}

// awaitQuorum counts the votes of the round that askAll has started, and sends more rounds while the attempt
// waits in the queue. It returns the nodes that have voted, or why the attempt must be abandoned.
func (a *attempt) awaitQuorum(ctx context.Context) ([]int, *failure) {
	r := rounds{
		attempt: a,
		open:    true,
		waits:   waits{timers: &a.locker.timers, until: a.limit.until, first: a.cfg.nodeTimeout},
	}
	defer r.waits.stop()

	for {
		woken, failed := r.awaitEvents(ctx)
		if failed != nil {
			return nil, failed
		}

		if woken.ballotsChanged {
			votes, err := a.quorumVotes(ctx, woken.at)
			if votes != nil {
				return votes, nil
			}
			if err != nil {
				woken.reason = contextEnded
			}
		}

		failed = r.proceed(ctx, woken)
		if failed != nil {
			return nil, failed
		}
	}
}

// wakeup is what has happened during one wait.
type wakeup struct {
	at             time.Time
	reason         wakeReason
	ballotsChanged bool
	handedOver     bool // by a node that counts
}

// awaitEvents waits for replies, handovers or a timer, and updates the ballots. It fails if a node shows a
// holder with another node list, against which a quorum proves nothing.
func (r *rounds) awaitEvents(ctx context.Context) (wakeup, *failure) {
	a := r.attempt
	// The wait limit does not end the first round, whose replies say why the lock was not acquired.
	reason := r.waits.next(ctx, a, r.canExplain())
	r.events = a.box.take(r.events) // also those that did not wake the reader
	woken := wakeup{at: a.cfg.now(), reason: reason}
	woken.handedOver = r.apply(r.events, woken.at)
	if err := a.otherListError(); err != nil {
		return wakeup{}, &failure{giveUp, err}
	}

	timedOut := r.open && reason == stepOver
	woken.ballotsChanged = a.includeSlowNodes(timedOut) || len(r.events) > 0
	return woken, nil
}

// begin starts another round.
func (r *rounds) begin(ctx context.Context) {
	r.open = true
	r.waits.set(r.attempt.cfg.nodeTimeout)
	r.attempt.askAll(ctx, r.attempt.cfg.now())
}

// canExplain reports whether some round has ended, so that an error can say why the lock was not acquired.
func (r *rounds) canExplain() bool { return r.attempt.lastError != nil || !r.open }

// apply updates the ballots, and reports whether a node that counts has handed the lock over.
func (r *rounds) apply(events []event, now time.Time) (handedOver bool) {
	a := r.attempt
	for _, e := range events {
		a.apply(e, now)
		if e.vote.verdict == quarantined {
			a.locker.single.handleQuarantine(a)
			a.locker.sawQuarantine(e.node)
		}
		if a.ballots[e.node].queued && a.ballots[e.node].isRefused() {
			a.locker.handovers.requestCheck(e.node, a.entry)
		}
		handedOver = handedOver || e.pushed && !a.ballots[e.node].slow
	}
	return handedOver
}

// proceed does what is due while no quorum has granted. It returns nil if the attempt goes on.
func (r *rounds) proceed(ctx context.Context, woken wakeup) *failure {
	a := r.attempt
	switch woken.reason {
	case eventArrived:
		if a.mayClaim(woken.at) {
			r.begin(ctx)
			return nil
		}
		if woken.handedOver && !r.open {
			r.waits.set(verifyPeriod)
		}
		if !r.open && a.isQuorumUnmarked() {
			return r.end(ctx, false) // on a slow link, no reply may ever come within its round
		}
		if !r.open || !a.isRoundComplete() {
			return nil
		}
		return r.end(ctx, false)
	case stepOver:
		if !r.open {
			return r.poll(ctx)
		}
		return r.end(ctx, true)
	case waitOver:
		if !a.queue.isLeaving && a.awaitsGap() {
			// The lock is free, and a request that does not queue gets it even in a gap.
			a.queue.isLeaving = true
			r.begin(ctx)
			return nil
		}
		if a.lastError == nil || !r.open {
			a.lastError = a.refusal(a.summarize(a.cfg.now(), true))
		}
		return &failure{giveUp, a.locker.atWaitLimit(a.lastError, a.limit)}
	case contextEnded:
		return &failure{giveUp, r.contextError(ctx)}
	default: // lockerClosed
		return &failure{giveUp, joined(a.lastError, ErrClosed)}
	}
}

// contextError is the error of an attempt whose context has ended. If no round has ended yet, the
// nodes that have not replied count as unreachable.
func (r *rounds) contextError(ctx context.Context) error {
	a := r.attempt
	s := a.summarize(a.cfg.now(), true)
	if !r.canExplain() {
		few, ok := a.refusal(s).(*NoQuorumError)
		if ok {
			return interrupted(ctx, "acquisition", few)
		}
	}
	if s.refused > 0 && (a.lastError == nil || !r.open) {
		a.lastError = a.refusal(s)
	}
	return joined(a.lastError, context.Cause(ctx))
}

// isRoundComplete reports whether a round needs no more replies: all have come, or the caller does not
// wait and too many nodes have refused. These nodes do not end a round early:
//
//   - unreachable ones, since the error should say how many of the others replied;
//   - those without a marker, since the others show whether the deployment is new;
//   - those in a quarantine that the caller may wait for, see revotes.
func (a *attempt) isRoundComplete() bool {
	taken := 0
	missing := 0
	for i := range a.ballots {
		switch b := &a.ballots[i]; {
		case b.slow:
		case b.inFlight:
			missing++
		case b.vote.verdict == quarantined && a.cfg.revotes > 0:
		case !b.granted && b.vote.err == nil && b.vote.verdict != uninitialized:
			taken++
		}
	}
	return missing == 0 || a.cfg.wait == 0 && taken > len(a.ballots)-a.locker.quorum
}

// isQuorumUnmarked reports whether a quorum has replied in this round that it has no marker.
func (a *attempt) isQuorumUnmarked() bool {
	unmarked := 0
	for i := range a.ballots {
		b := &a.ballots[i]
		if b.answered && b.vote.err == nil && b.vote.verdict == uninitialized {
			unmarked++
		}
	}
	return unmarked >= a.locker.quorum
}

// end closes a round without a quorum. The round is repeated at once if it says nothing about the lock.
func (r *rounds) end(ctx context.Context, timedOut bool) *failure {
	a := r.attempt
	r.open = false
	s := a.summarize(a.cfg.now(), timedOut)
	if a.resource == ProbeResource && a.isNewDeployment(s.uninitialized) {
		return &failure{next: testLockUnmarked}
	}
	if r.awaitMarkers(ctx, s) {
		r.begin(ctx)
		return nil
	}
	if a.queue.skipped != nil && s.refused < a.locker.quorum {
		a.queue.skipped = nil
		r.begin(ctx)
		return nil
	}

	took := a.lapsed()
	if took > 0 && took < a.validity() && !r.repeated {
		// Too slow only for roundLimit, possibly because the connections were new.
		r.repeated = true
		r.begin(ctx)
		return nil
	}

	a.lastError = a.refusal(s)
	a.delay.recordRefusal(a.lastError, a.cfg.now())
	a.cfg.observer.refused(ctx, &a.locker.reporter, a.resource, a.lastError)
	if took > 0 {
		return &failure{yield, a.tooLate(took)}
	}
	return r.afterRefusal(s)
}

// awaitMarkers gives a marker to the nodes that lack one, and waits for that if their votes could decide the round.
// Once the markers are there or admitted, possibly by others, the nodes vote, or the error can name the quarantine.
func (r *rounds) awaitMarkers(ctx context.Context, s roundSummary) (waited bool) {
	if len(s.uninitialized) == 0 && s.due <= 0 {
		return false
	}
	l := r.attempt.locker
	if l.single != nil && len(s.uninitialized) > 0 {
		return r.awaitMarker(ctx)
	}

	marked := r.attempt.mark(s.uninitialized)
	decisive := s.granted+s.refused < l.quorum || s.granted+s.due >= l.quorum
	if !decisive || r.markerWaits >= maxMarkerWaits {
		return false
	}

	r.markerWaits++
	wait := time.NewTimer(markerWaitPause)
	defer wait.Stop()
	select {
	case <-marked:
	case <-wait.C:
	case <-ctx.Done():
	case <-l.closing:
	}
	return true
}

// extendForQuarantine lengthens the wait, once, if a quarantine is what prevents a quorum.
func (r *rounds) extendForQuarantine() {
	a := r.attempt
	limit := &a.limit
	_, outage := quarantineLeft(a.lastError)
	if !outage || limit.inQuarantine <= 0 || lacksWitnesses(a.lastError) {
		return
	}
	*limit = waitLimit{until: limit.until.Add(limit.inQuarantine), length: limit.length + limit.inQuarantine}
	r.waits.until = limit.until
	if r.waits.over != nil {
		r.waits.over.Reset(limit.until.Sub(a.cfg.now()))
	}
}
