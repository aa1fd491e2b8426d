package lockcore

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"dlock/lockcore/node"
)

// failure is why an attempt is abandoned, and what follows.
type failure struct {
	next retryStep
	err  error
}

type retryStep int

const (
	giveUp           retryStep = iota // no time is left, or another attempt would fail too; but see revotes
	yield                             // queue again with the same ticket
	rejoin                            // queue again with a new ticket
	resume                            // queue again with the ticket from before an outage
	testLockUnmarked                  // ProbeResource on a new deployment: repeat as if each node had a marker
)

// retrier makes the attempts of one acquisition, and decides when to stop. Its invariants are:
//
//   - Each attempt has a new token, so a late grant to an abandoned attempt is never a vote.
//   - All attempts share their sequencers, so on each node a release precedes the next attempt's acquire.
//   - The ticket stays the same until the waiter rejoins or resumes, or its clock proves wrong.
type retrier struct {
	locker     *Locker
	cfg        *config
	resource   string
	asked      time.Time
	limit      waitLimit
	delay      quarantineDelay
	sequencers []sequencer
	attempts   int
	yields     int
	revotes    revotes
	lastError  error // of the last attempt

	hasReconnected bool // an attempt was repeated after READONLY; another would only delay the error

	// For the next attempt.
	token         Token
	queue         waiter
	least         int64
	withoutMarker bool
}

func (l *Locker) newRetrier(cfg *config, resource string, asked time.Time) retrier {
	if cfg.wait > 0 {
		l.startSubscriptions()
	}
	r := retrier{
		locker: l, cfg: cfg, resource: resource, asked: asked,
		limit: waitLimit{
			until:        asked.Add(cfg.wait),
			length:       cfg.wait + cfg.waitedBefore,
			inQuarantine: cfg.quarantineWait,
		},
		sequencers: make([]sequencer, len(l.voters)),
		queue:      waiter{joined: asked, lead: l.ticketLead()},
	}
	r.replaceToken()
	return r
}

func (r *retrier) replaceToken() {
	r.token = newToken(r.queue.ticket(), r.cfg.owner).withListedNodes(len(r.locker.voters))
}

// nextAttempt returns an attempt that listens for handovers, unless ctx has ended or the Locker is closed.
func (r *retrier) nextAttempt(ctx context.Context) (*attempt, error) {
	// Checked here rather than in a select, which could pick another ready case first.
	if err := context.Cause(ctx); err != nil {
		return nil, joined(r.lastError, err)
	}
	if r.locker.isClosed() {
		return nil, joined(r.lastError, ErrClosed)
	}

	r.attempts++
	a := r.locker.newAttempt(r.cfg, r.resource, r.token, r.least, r.sequencers)
	a.queue = r.queue
	a.limit = r.limit
	a.delay = r.delay
	a.lastError = r.lastError
	a.entry.values = valuesOf(ctx)
	if r.withoutMarker {
		a.entry.terms.marker = ""
	}
	a.listen()
	return a, nil
}

// pauseAfter prepares the attempt that follows an abandoned one, and waits until it is due.
// If there is to be none, it returns the error of the acquisition.
func (r *retrier) pauseAfter(ctx context.Context, a *attempt, failed *failure) error {
	cause := context.Cause(ctx)
	if cause != nil && errors.Is(failed.err, cause) {
		return failed.err // nextAttempt would report the cause alone
	}

	r.limit = a.limit // a quarantine may have extended it
	r.delay = a.delay
	if failed.next == testLockUnmarked {
		r.withoutMarker = true
		r.replaceToken()
		return nil
	}

	r.lastError = failed.err
	pause, again := r.revotes.pause(a, failed.err, r.asked)
	if again {
		_ = r.locker.sleep(ctx, pause) // nextAttempt reports what has cut it short
		r.replaceToken()
		return nil
	}
	if r.cfg.wait == 0 && !r.hasReconnected && a.needsNewPrimary(failed.err) {
		r.hasReconnected = true
		r.replaceToken()
		return nil
	}
	if failed.next == giveUp || r.cfg.wait == 0 {
		return failed.err
	}
	return r.requeue(ctx, a, failed.next)
}

// needsNewPrimary reports whether the nodes that have just left a replica would have completed a quorum of replies.
func (a *attempt) needsNewPrimary(refusal error) bool {
	few, ok := errors.AsType[*NoQuorumError](refusal)
	if !ok {
		return false
	}
	left := 0
	for i := range a.ballots {
		if a.hasLeftReplica(i) {
			left++
		}
	}
	return left > 0 && few.Reached+left >= few.Need
}

// hasLeftReplica reports whether node i has replied READONLY, and so has retired its connections. The next one may
// reach the new primary. A borrowed pool and a cluster's client have tried that already.
func (a *attempt) hasLeftReplica(i int) bool {
	v := &a.locker.voters[i]
	resendsItself := v.Borrowed() || v.Topology() == node.Cluster
	return !resendsItself && node.Classify(a.ballots[i].vote.err) == node.Replica
}

// requeue is pauseAfter for a waiter that yields, rejoins or resumes.
func (r *retrier) requeue(ctx context.Context, a *attempt, step retryStep) error {
	r.least = max(r.least, a.highest()+1)
	var pause time.Duration
	switch step {
	case rejoin:
		pause = shortestPause + rand.N(longestPause)
		r.queue.skipState = skipState{}
		r.queue.kept = a.queue.kept
	case resume:
		r.queue.joined = r.queue.kept
		r.queue.kept = time.Time{}
	default:
		if r.yields > 0 {
			pause = pollPause(r.yields)
		}
		r.yields++
		r.queue.skipState = a.queue.skipState
		r.queue.hasYielded = true
	}

	pause = min(pause, r.limit.until.Sub(r.cfg.now()))
	if pause > 0 {
		if err := r.locker.sleep(ctx, pause); err != nil {
			return joined(r.lastError, err)
		}
	}
	if r.cfg.now().After(r.limit.until) {
		return r.locker.atWaitLimit(r.lastError, r.limit)
	}

	if step == rejoin {
		r.queue.joined = r.cfg.now()
	}
	if a.isMisplaced() {
		r.queue.lead = r.locker.ticketLead()
	}
	r.replaceToken()
	return nil
}

// waitLimit is when an acquisition gives up, see WithWait.
type waitLimit struct {
	until        time.Time
	length       time.Duration // of the whole wait, as the caller has set it
	inQuarantine time.Duration // added once, if a quarantine prevents a quorum
}

// atWaitLimit returns the error of the last attempt as that of an acquisition whose wait is over.
// It changes a copy, since observers may still read the original.
func (l *Locker) atWaitLimit(last error, limit waitLimit) error {
	switch e := last.(type) {
	case *NotAcquiredError:
		final := *e
		final.waited = limit.length
		final.ownLock = limit.length > 0 && l.handovers.isRegistered(e.Holder)
		return &final
	case *NoQuorumError:
		final := *e
		final.waited = limit.length
		return &final
	}
	return last
}

// Bounds of the pause between two polls when no handover is expected.
const (
	shortestPause = 10 * time.Millisecond
	longestPause  = 250 * time.Millisecond
)

// pollPause doubles from try to try, with jitter so that contenders who split
// the votes do not meet again.
func pollPause(try int) time.Duration {
	d := longestPause
	if try < 5 {
		d = min(longestPause, shortestPause<<try)
	}
	return d/2 + rand.N(d/2+1)
}

// worthRetrying reports whether nodes that could not vote may do so a little later. A rejection of
// the user or by the wrong kind of server is permanent, and so is a client that the program has closed.
func (a *attempt) worthRetrying(silent []NodeError) bool {
	closed := 0
	later := len(silent) == 0
	for _, n := range silent {
		if isClientClosed(n.Err) {
			closed++
		}
		_, waits := n.Err.(*QuarantineError)
		later = later || waits || mayPass(n.Err)
	}
	return later && closed <= len(a.ballots)-a.locker.quorum
}
