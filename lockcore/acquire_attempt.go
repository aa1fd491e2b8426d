package lockcore

import (
	"context"
	"slices"
	"time"
)

// errNodeTimeout stands for a node whose reply was not awaited any longer.
var errNodeTimeout = context.DeadlineExceeded

// attempt is one try to acquire a lock, with a token of its own. Votes for one token never count
// for another. An attempt passes through these states:
//
//   - voting, from askAll until confirm returns. Only the goroutine of Acquire uses the
//     ballots, and replies reach it through the mailbox.
//   - held, after hold. The Lock owns the attempt, and replies stay in the mailbox.
//   - abandoned, after abandon. Its token is never sent in an acquire again.
//
// In the last two states, only the steps of a node's sequencer write to that node's ballot.
type attempt struct {
	locker     *Locker
	cfg        *config
	resource   string
	token      Token
	entry      *entry
	least      int64         // the smallest fencing token to request
	window     time.Duration // see queueWindow
	sequencers []sequencer   // per node; shared by all attempts of one Acquire and by the resulting Lock
	adopted    bool          // the token was acquired elsewhere, with a TTL that is not known here

	box        mailbox
	ballots    []ballot // per node
	rounds     int      // sent so far, see excludeSlowNodes
	queue      waiter
	limit      waitLimit
	delay      quarantineDelay
	lastError  error       // why the last round failed, of this attempt or an earlier one
	otherLists []NodeError // nodes that show a holder with another node list
	contended  bool        // another client wants the lock too
	shared     bool        // a node has reported clients of other libraries

	// Set by confirm.
	fence    int64
	replicas int // that have the grant, with WithReplicas
}

func (l *Locker) newAttempt(cfg *config, resource string, token Token, least int64, sequencers []sequencer) *attempt {
	return &attempt{
		locker: l, cfg: cfg, resource: resource, token: token, least: least, sequencers: sequencers,
		entry:   newEntry(cfg, l.marker, Key(cfg.prefix, resource), token),
		box:     mailbox{signal: make(chan struct{}, 1), events: make([]event, 0, len(l.voters)), quorum: l.quorum},
		ballots: make([]ballot, len(l.voters)),
		window:  cfg.queueWindow(),
	}
}

// askAll starts a round: it sends an acquire to every node that has none in flight.
func (a *attempt) askAll(ctx context.Context, now time.Time) {
	limit := a.cfg.nodeTimeout
	end, ok := ctx.Deadline()
	if ok {
		limit = max(0, min(limit, time.Until(end)))
	}
	if !a.ballots[0].asked.IsZero() {
		limit = 0 // the node was slow before: its reply counts even if it is late
	}

	// The seed is computed for each round: one from the start of the wait may be smaller
	// than a counter that a node in quarantine has lost.
	least := max(a.least, a.cfg.seedAt(now))
	a.excludeSlowNodes()

	for i := range a.locker.voters {
		b := &a.ballots[i]
		b.answered = false
		b.handed = b.handed && b.inFlight
		if b.inFlight || a.queue.skips(i) {
			continue
		}

		b.inFlight = true
		b.sent = now
		if b.asked.IsZero() {
			b.asked = now
		}
		window := time.Duration(0)
		if a.cfg.wait > 0 && !a.queue.isLeaving && a.locker.delivers(i, a.entry.keys[0]) {
			window = a.window
			b.queued = true
		}

		if a.sequencers[i].enter() {
			a.askNode(i, now, least, window, limit)
		} else {
			a.askNodeLater(i, least, window, limit)
		}
	}
}

// askNodeLater runs askNode after the steps that are in the node's sequencer.
func (a *attempt) askNodeLater(i int, least int64, window, limit time.Duration) {
	a.sequencers[i].then(func(func()) {
		// The node may have restarted meanwhile. Nodes that vote keep a common seed after a
		// short wait, which their quarantine covers.
		seed := a.cfg.seed()
		if len(a.ballots) == 1 || a.locker.marker == "" || seed-least > a.cfg.nodeTimeout.Microseconds() {
			least = max(least, seed)
		}
		a.askNode(i, a.cfg.now(), least, window, limit)
	})
}

// askNode sends an acquire to node i, as a step of its sequencer. A grant counts from
// now.
func (a *attempt) askNode(i int, now time.Time, least int64, window, limit time.Duration) {
	a.locker.voters[i].acquire(a.entry, least, window, limit, func(got vote) {
		e := event{node: i, sent: now, vote: got}
		holder := a.box.post(e)
		if holder != nil {
			holder.handleLateReply(e)
		}
		a.sequencers[i].next()
	})
}

// hold turns an attempt that has won into a Lock, and starts its watchdog.
func (a *attempt) hold(ctx context.Context, won lease) *Lock {
	k := a.locker.newLock(ctx, a, won)
	// Nodes that were skipped are free, and no handover will fill them.
	k.fill.Store(a.missedAny())
	k.stillQueued.Store(a.awaitsAnyHandover())
	k.start()
	a.locker.lists.markGranted()
	a.markCreatorsSeparate()
	k.followLateReplies()
	return k
}

// abandon releases the token wherever it is or may yet be stored, after the earlier requests to
// each node. It does not wait. The release serves the next waiter.
func (a *attempt) abandon() {
	a.locker.handovers.unregister(a.entry.token)
	if slices.ContainsFunc(a.ballots, func(b ballot) bool { return b.granted }) {
		a.locker.recordUse(a.entry.keys[0], a.highest())
	}

	replies := a.followRelease(0) // the token has never held the lock
	for i := range a.locker.voters {
		b := &a.ballots[i]
		if b.asked.IsZero() {
			replies.add(i, nil)
			continue
		}
		mayBeStored := b.inFlight || b.lost || b.queued || b.granted
		repliedWithoutToken := b.vote.err == nil && b.vote.found != a.entry.token
		// A release after READONLY would only use up the next attempt's node timeout.
		wroteNothing := repliedWithoutToken || a.hasLeftReplica(i)
		if !mayBeStored && wroteNothing {
			replies.add(i, nil)
			continue // the node has replied that it stores nothing for this token
		}

		a.sequencers[i].then(func(done func()) {
			late := a.late(i)
			a.locker.voters[i].release(a.entry, 0, late, noGap, 0, func(got answer) {
				replies.add(i, got.err)
				done()
				a.locker.afterRelease(i, a.entry, 0, late, got, nil)
			})
		})
	}
}
