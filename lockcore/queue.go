package lockcore

import (
	"context"
	"math/rand/v2"
	"time"

	"dlock/lockcore/node"
)

// A refused attempt stays in each node's queue, and the release hands the lock to the first
// waiter there (serve in script/common.lua). Polling finds the handovers that are lost, and holders that die.

// waiter is an attempt's place in the nodes' queues. Only fairness and progress depend on it,
// never exclusion. After each refused round a waiter does one of these, see afterRefusal and poll:
//
//   - It keeps its place and its votes, and polls after a pause.
//   - It yields: it releases its votes to an older waiter or to the holder, and queues again with
//     a new token and the same ticket. The oldest waiter yields only to a holder, so there is no livelock.
//   - It rejoins with a new ticket, if it reaches too few nodes: it must not stay first on those few.
//   - If no node replies, it rejoins too, since its requests may still arrive. But it keeps its old ticket,
//     and resumes with that once a quorum replies. model/ticket.pml checks that it blocks no other waiter.
type waiter struct {
	joined time.Time     // when it first asked, or rejoined
	kept   time.Time     // the value of joined before an outage; zero if there is none to resume with
	lead   time.Duration // the ticketLead that its ticket includes
	skipState

	hasYielded    bool   // in an earlier attempt
	isLeaving     bool   // the wait is over, so the last request asks for no place in the queue
	behind        bool   // other waiters were ahead in the last round
	polls         int    // rounds that were followed by a pause
	splits        int    // rounds that ended with some votes and no quorum
	unreached     int    // consecutive rounds to which no quorum replied
	foreignHolder string // the last value seen of another library's client
}

func (w *waiter) ticket() int64 { return ticketAt(w.joined, w.lead) }

func (w *waiter) hasOlderTicket() bool { return !w.kept.IsZero() && !w.kept.Equal(w.joined) }

const (
	// shortestWindow is the least time for which a node keeps a waiter that
	// does not ask again. serve in common.lua derives a record's age from it.
	shortestWindow = time.Second
	pollPeriod     = 250 * time.Millisecond
	// longestPoll is well below the silence after which serve in common.lua skips a waiter.
	longestPoll = 2 * time.Second
	// verifyPeriod is how soon a waiter that was handed some nodes, but no quorum, polls the others.
	verifyPeriod = 8 * time.Millisecond
)

// afterRefusal decides whether to give up, to yield, or to pause and poll.
func (r *rounds) afterRefusal(s roundSummary) *failure {
	a := r.attempt
	l := a.locker
	if a.cfg.wait == 0 || a.queue.isLeaving {
		return &failure{giveUp, l.atWaitLimit(a.lastError, a.limit)}
	}
	if len(s.silent) > len(l.voters)-l.quorum && !a.worthRetrying(s.silent) {
		return &failure{giveUp, a.lastError}
	}

	l.single.watchForWaiter(a.cfg)
	r.extendForQuarantine()
	if a.reached() >= l.quorum {
		if a.queue.hasOlderTicket() {
			return &failure{resume, a.lastError}
		}
		a.queue.kept = time.Time{}
	}
	if s.granted > 0 && s.older {
		// After split votes the winner is queued on these nodes, and gets them from this release. Only a
		// node that is granted again is one that the holder lacks.
		if a.queue.hasYielded && s.refused >= l.quorum {
			a.skipGranted()
		}
		return &failure{yield, a.lastError}
	}

	if s.refused > 0 {
		l.readClocks()
	}
	if a.isMisplaced() {
		return &failure{yield, a.lastError}
	}

	a.updateSkip(s)
	r.waits.set(a.nextPoll(s))
	a.queue.polls++
	return nil
}

// poll starts the round after a pause.
func (r *rounds) poll(ctx context.Context) *failure {
	a := r.attempt
	w := &a.queue
	// Late replies count too: a round is unreached only if no quorum
	// has replied since the last request.
	if a.reached() < a.locker.quorum && !a.reachesOnlyReplicas() {
		w.unreached++
		if a.reached() == 0 && w.kept.IsZero() {
			w.kept = w.joined
		}
		if w.unreached >= 2 {
			return &failure{rejoin, a.lastError}
		}
	} else {
		w.unreached = 0
	}

	if w.polls > longSkipPolls || a.shortSkipLeft() == 0 {
		w.skipped = nil // the holder may have its vote again
	}
	r.begin(ctx)
	return nil
}

// reachesOnlyReplicas reports whether a failover is in progress on each node. The waiter then
// blocks no node, and keeps its ticket for the new primary.
func (a *attempt) reachesOnlyReplicas() bool {
	for i := range a.ballots {
		if node.Classify(a.ballots[i].vote.err) != node.Replica {
			return false
		}
	}
	return true
}

// nextPoll is how long to wait before asking again. Only the first waiter
// polls often. The others poll less often the further back they are, so
// that a thousand waiters cost a node no more than a few. A grant that is
// handed over counts from the last poll, so no pause is longer than about
// a third of the TTL, or than longestPoll.
func (a *attempt) nextPoll(s roundSummary) time.Duration {
	w := &a.queue
	period := min(pollPeriod+pollPeriod*time.Duration(s.ahead)/8, a.cfg.ttl/3, longestPoll)
	period = period*9/10 + rand.N(period/5+1)

	if s.queued < a.locker.quorum || s.foreign || len(s.uninitialized) > 0 {
		// No handover will come: we are not queued yet, or the holder uses
		// another library.
		period = min(period, pollPause(w.polls))
	}
	if s.granted > 0 {
		// The other nodes may be handed to an older waiter, who then waits for us to yield.
		period = min(period, pollPause(w.splits))
		w.splits++
	}
	if s.ahead == 0 && s.foreign && s.holder != w.foreignHolder {
		// Clients that do not queue take turns, and some of them leave the lock free
		// for an instant only.
		period = min(period, pollPause(0))
		w.foreignHolder = s.holder
	}
	if a.isHandedAny() {
		period = min(period, verifyPeriod)
	}
	left := a.shortSkipLeft()
	if left >= 0 {
		period = min(period, left)
	}
	if s.ahead == 0 && s.left >= 0 {
		period = min(period, s.left+time.Millisecond+rand.N(2*time.Millisecond))
	}
	return period
}

// isNextAfterGap reports whether a node has refused only because the lock is in a gap (see Lock.gap),
// after which it will serve this token.
func (a *attempt) isNextAfterGap(b *ballot) bool {
	return b.isRefused() && b.vote.found == a.entry.token
}

func (a *attempt) awaitsGap() bool {
	for i := range a.ballots {
		if a.isNextAfterGap(&a.ballots[i]) {
			return true
		}
	}
	return false
}
