package lockcore

import (
	"context"
	"errors"
	"time"
)

type outcome int

const (
	undecided outcome = iota // the attempt goes on
	held
	failed // there is no point in going on, or no time
	yield  // give back, and go on with the same ticket
	rejoin // give back, and go on with a new ticket
	// unmarkedProbe is for ProbeResource on a new deployment: go on as if each node had a marker.
	unmarkedProbe
)

// rounds is the state of one call of [attempt.run]. A round is one request to each node, and their replies.
type rounds struct {
	a     *attempt
	limit *waitLimit
	waits waits
	last  error // why the last round, or an earlier attempt, failed
	open  bool  // a reply of this round may still come

	polls       int  // rounds that were followed by a pause
	unreached   int  // consecutive rounds to which no quorum replied
	markerWaits int  // rounds that were repeated for a node's marker
	repeated    bool // a round was repeated because it was slow
}

// run sends rounds of requests until a quorum has granted, by reply or by hand-over,
// until the attempt must be abandoned, or until the wait is over. last is why earlier
// attempts failed.
func (a *attempt) run(ctx context.Context, limit *waitLimit, last error) (lease, outcome, error) {
	a.listen()
	r := rounds{a: a, limit: limit, last: last, waits: waits{timers: &a.locker.timers, until: limit.until}}
	defer r.waits.stop()
	r.begin(ctx)
	var events []event
	for {
		// The first round is not cut short: without its answers there would be
		// nothing to say but that no node answers.
		reason := r.waits.next(ctx, a, r.canExplain())
		events = a.box.take(events) // also where it was not worth being woken for
		now := a.cfg.now()
		handedOver := r.apply(events, now)
		if err := a.otherListError(); err != nil {
			return lease{}, failed, err
		}
		if a.includeSlowNodes(r.open && reason == stepOver) || len(events) > 0 {
			nodes := a.counting(now)
			if len(nodes) >= a.locker.quorum {
				return r.win(ctx, nodes)
			}
		}
		if reason == eventArrived && a.mayClaim(now) {
			r.begin(ctx)
			continue
		}
		if result, err := r.wake(ctx, reason, handedOver); result != undecided {
			return lease{}, result, err
		}
	}
}

// begin starts a round.
func (r *rounds) begin(ctx context.Context) {
	r.open = true
	r.waits.set(r.a.cfg.nodeTimeout)
	r.a.ask(ctx)
}

// canExplain reports whether some round has ended, so that an error can say why the lock was not acquired.
func (r *rounds) canExplain() bool { return r.last != nil || !r.open }

// apply counts the votes, and reports whether one that counts is a hand-over.
func (r *rounds) apply(events []event, now time.Time) (handedOver bool) {
	for _, e := range events {
		r.a.apply(e, now)
		if e.vote.verdict == quarantined {
			r.a.locker.sawQuarantine(e.node)
		}
		handedOver = handedOver || e.pushed && !r.a.ballots[e.node].slow
	}
	return handedOver
}

// win completes an acquisition that a quorum of nodes has granted.
func (r *rounds) win(ctx context.Context, nodes []int) (lease, outcome, error) {
	won, err := r.a.win(ctx, nodes)
	switch {
	case err == nil:
		return won, held, nil
	case len(r.a.otherLists) > 0:
		return lease{}, failed, err
	case context.Cause(ctx) != nil || errors.Is(err, ErrClosed):
		return lease{}, failed, joined(r.last, err)
	default:
		return lease{}, yield, err
	}
}

// wake does what is due while no quorum has granted.
func (r *rounds) wake(ctx context.Context, reason wakeReason, handedOver bool) (outcome, error) {
	a := r.a
	switch reason {
	case eventArrived:
		if handedOver && !r.open {
			r.waits.set(verifyPeriod)
		}
		if !r.open || !a.complete() {
			return undecided, nil
		}
		return r.end(ctx, false)
	case stepOver:
		if !r.open {
			return r.poll(ctx)
		}
		if a.cfg.faults.silenceIsConsent && a.consent() {
			return undecided, nil
		}
		return r.end(ctx, true)
	case waitOver:
		if !a.lastTry && a.alone() {
			// The lock is free, but left to others for a moment that we have not.
			a.lastTry = true
			r.begin(ctx)
			return undecided, nil
		}
		if r.last == nil || !r.open {
			r.last = a.refusal(a.summarize(a.cfg.now(), true))
		}
		return failed, a.locker.atWaitLimit(r.last, *r.limit)
	case contextEnded:
		if s := a.summarize(a.cfg.now(), false); s.refused > 0 && (r.last == nil || !r.open) {
			r.last = a.refusal(s)
		}
		return failed, joined(r.last, context.Cause(ctx))
	default: // lockerClosed
		return failed, joined(r.last, ErrClosed)
	}
}

// poll starts the round after a pause.
func (r *rounds) poll(ctx context.Context) (outcome, error) {
	a := r.a
	// Late replies count too: a round is unreached only if no quorum
	// has replied since the last request.
	if a.reached() < a.locker.quorum {
		r.unreached++
		if r.unreached >= 2 {
			return rejoin, r.last
		}
	} else {
		r.unreached = 0
	}
	if r.polls > longSkipPolls || a.shortSkipLeft() == 0 {
		a.skipped = nil // the holder may have its vote again
	}
	r.begin(ctx)
	return undecided, nil
}

// end evaluates a round without a quorum. It is repeated at once if it says nothing about the lock.
func (r *rounds) end(ctx context.Context, timedOut bool) (outcome, error) {
	a := r.a
	r.open = false
	s := a.summarize(a.cfg.now(), timedOut)
	if a.resource == ProbeResource && a.isNewDeployment(s.uninitialized) {
		return unmarkedProbe, nil
	}
	if r.awaitMarkers(ctx, s) {
		r.begin(ctx)
		return undecided, nil
	}
	if a.skipped != nil && s.refused < a.locker.quorum {
		a.skipped = nil
		r.begin(ctx)
		return undecided, nil
	}
	took := a.lapsed()
	if took > 0 && took < a.validity() && !r.repeated {
		// Too slow only for roundLimit, perhaps because the connections were new.
		r.repeated = true
		r.begin(ctx)
		return undecided, nil
	}
	r.last = a.refusal(s)
	a.cfg.observer.refused(ctx, &a.locker.reporter, a.resource, r.last)
	if took > 0 {
		return yield, a.tooLate(took)
	}
	return r.afterRefusal(s)
}

// awaitMarkers gives a marker to the nodes that lack one, and waits for that if their votes could decide the round.
// Once the markers are there or admitted, perhaps by others, the nodes vote, or the error can name the quarantine.
func (r *rounds) awaitMarkers(ctx context.Context, s roundSummary) (waited bool) {
	if len(s.uninitialized) == 0 && s.due <= 0 {
		return false
	}
	l := r.a.locker
	marked := r.a.mark(s.uninitialized)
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

// afterRefusal decides whether to give up, to give the votes back, or to pause and poll.
func (r *rounds) afterRefusal(s roundSummary) (outcome, error) {
	a, l := r.a, r.a.locker
	if a.cfg.wait == 0 || a.lastTry {
		return failed, l.atWaitLimit(r.last, *r.limit)
	}
	if len(s.silent) > len(l.voters)-l.quorum && !a.worthRetrying(s.silent) {
		return failed, r.last
	}
	r.extendForQuarantine()
	if s.granted > 0 && s.older {
		a.skipGranted()
		return yield, r.last
	}
	if s.refused > 0 {
		l.readClocks()
	}
	if a.isMisplaced() {
		return yield, r.last
	}
	a.updateSkip(s)
	r.waits.set(a.nextPoll(s, r.polls))
	r.polls++
	return undecided, nil
}

// extendForQuarantine lengthens the wait, once, if a quarantine is what prevents a quorum.
func (r *rounds) extendForQuarantine() {
	limit := r.limit
	if _, outage := quarantineLeft(r.last); !outage || limit.inQuarantine <= 0 || lacksWitnesses(r.last) {
		return
	}
	*limit = waitLimit{until: limit.until.Add(limit.inQuarantine), length: limit.length + limit.inQuarantine}
	r.waits.until = limit.until
	if r.waits.over != nil {
		r.waits.over.Reset(limit.until.Sub(r.a.cfg.now()))
	}
}
