package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// MayBeAttempt reports whether an owner may only be trying to acquire the lock: too few nodes
// are reachable or out of quarantine, and no quorum was seen with its token. That is never certain,
// because it may have reached the other nodes after dlock last read them. It also applies to the token
// that remains after another client has lost the lock.
func (l *Lock) MayBeAttempt(o *Owner) bool {
	return l.attemptedInQuarantine || l.isUnproven(o) && !l.holdHasEnded(o)
}

// IsFormerHolder reports whether an owner would be an attempt, but was seen to have a quorum and to lose it.
func (l *Lock) IsFormerHolder(o *Owner) bool { return l.isUnproven(o) && l.holdHasEnded(o) }

// isUnproven reports whether too few nodes are reachable for a quorum, and an owner had none when the
// others were last read, or whether the last hold was another client's and is lost.
func (l *Lock) isUnproven(o *Owner) bool {
	if l.isRivalOfLostHolder(o) {
		return true
	}
	if !l.LacksQuorum() || !l.IsCertain() {
		return false
	}
	stored := countFunc(l.Copies, func(c Copy) bool { return c.Stores(o.Token) })
	firstWasHeld := l.hadQuorum || !l.HeldSince.IsZero() // a recording has only the time
	isLastHolder := slices.ContainsFunc(l.Copies, func(c Copy) bool { return c.hadQuorum && c.Token == o.Token })
	isHeldFirstOwner := firstWasHeld && len(l.Owners) > 0 && o.Token == l.Owners[0].Token
	wasHeld := stored >= l.Votes.Need || isLastHolder || isHeldFirstOwner
	return !wasHeld
}

// holdHasEnded reports whether the history has the end of an owner's hold, and its value was not stored again since.
func (l *Lock) holdHasEnded(o *Owner) bool {
	for _, e := range slices.Backward(l.History) {
		ended := (e.Kind == Released || e.Kind == Ended) && e.Token == o.Token
		if !ended && (e.Kind != HandedOver || e.Why().FromToken != o.Token) {
			continue
		}
		return !slices.ContainsFunc(l.Copies, func(c Copy) bool {
			// A constant with a new TTL may be any client's attempt.
			renewed := c.Change == Renewed && !dialect.Filler(o.Token)
			return c.Stores(o.Token) && c.ChangedAt.After(e.At) && !renewed
		})
	}
	return false
}

// IsWaiterToken reports whether a token of a split lock is what a failed attempt has left: it was written while other
// tokens already ruled out a quorum, or a trace shows that its client is still trying.
func (l *Lock) IsWaiterToken(token string) bool {
	return l.State == Split && (l.cameTooLate(token) || l.isRetrying(token))
}

func (l *Lock) cameTooLate(token string) bool {
	var written time.Time
	for i := range l.Copies {
		c := &l.Copies[i]
		if !c.Stores(token) {
			continue
		}
		if c.Change != Taken && c.Change != HandedOver {
			return false
		}
		if written.IsZero() || c.ChangedAt.Before(written) {
			written = c.ChangedAt
		}
	}
	occupied := countFunc(l.Copies, func(c Copy) bool {
		return c.HasToken && !c.Stores(token) && c.ChangedAt.Before(written)
	})
	return len(l.Copies)-occupied < l.Votes.Need
}

func (l *Lock) isRetrying(token string) bool {
	client, traced := l.TracedHolder(token)
	return traced && slices.ContainsFunc(l.TraceResult.Waiters, func(w TracedClient) bool { return w.Addr == client.Addr })
}

// rewrittenAfterExpiry reports whether a copy got its new TTL only after the old one was seen to run
// out. A waiter that retries with one token does that on a free node, and a watchdog renews far
// earlier.
func rewrittenAfterExpiry(before, after evidence.Sample) bool {
	left, _ := before.Expiry().Remaining(before.Sent())
	full, _ := after.Expiry().Remaining(after.Sent())
	return endKind(before.Expiry(), after.Asked) == Ended && left <= full/3
}

// LacksQuorum reports whether the lock is unknown because too few nodes of a Redlock are reachable for
// any attempt to succeed.
func (l *Lock) LacksQuorum() bool {
	if l.State != Unknown || l.Votes.Need < 2 {
		return false
	}
	unreachable := countFunc(l.Copies, func(c Copy) bool { return c.Answer == AnswerUnreachable })
	return l.Votes.Of-unreachable < l.Votes.Need
}

// awaitedUntil is until when a trace shows clients that keep trying to acquire a lock of a Redlock, or zero.
func (c *Case) awaitedUntil() time.Time {
	_, _, waits := c.Holds.Traced(c.id.Key)
	if c.Quorum < 2 || waits.Waiters == 0 || !waits.Current(c.now) {
		return time.Time{}
	}
	return waits.At.Add(holds.ContentionLasts)
}

// wasOnlyAttempted is [Ruling.OnlyAttempted].
func (c *Case) wasOnlyAttempted() bool {
	stores := func(b *Ballot) bool { return b.Sampled && b.Sample.Presence != evidence.Absent }
	if !c.lock.LacksQuorum() || c.track.holder.held {
		return false
	}
	return !slices.ContainsFunc(c.ballots, stores) && c.awaitedUntil().IsZero()
}

// attemptWasWithdrawn reports whether the tracked token was never seen with a quorum, and has left each
// node that stored it.
func (c *Case) attemptWasWithdrawn() bool {
	tr := c.track
	if c.verdict.State != Unknown || c.Quorum <= 1 || tr.tracked == tr.holder {
		return false
	}
	return !slices.ContainsFunc(c.ballots, func(b *Ballot) bool { return b.has(tr.tracked) })
}

// isAttemptInQuarantine reports whether the lock's only token is that of a client that waits for a quarantine to end.
func (c *Case) isAttemptInQuarantine() bool {
	return c.hasOnlyAttempt() && (c.quarantined || c.quarantinePreventsQuorum())
}

// quarantinePreventsQuorum goes by the latest replies, which show a quarantine one snapshot before its finding does.
func (c *Case) quarantinePreventsQuorum() bool {
	canVote := func(b *Ballot) bool { return b.Answers && !c.isInQuarantine(b) }
	return slices.ContainsFunc(c.ballots, c.isInQuarantine) && countFunc(c.ballots, canVote) < c.Quorum
}

// hasOnlyAttempt reports whether the lock has one token, which has no quorum and seems to be a waiter's.
func (c *Case) hasOnlyAttempt() bool {
	v := &c.verdict
	onMinority := (v.State == Partial || v.State == Unknown) && v.Agree > 0
	if !onMinority || len(v.Tallies) != 1 {
		return false
	}
	return c.wasWrittenWithoutQuorum(v.Tallies[0].Token) || c.recoveredToken() == recoveredFromWaiter
}

// wasWrittenWithoutQuorum reports whether a dlock client wrote a token during a quarantine that prevents a quorum, or
// during the outage before it: a waiter has its votes before dlock reconnects, and keeps them.
// An older token looks the same, but its holder may have lost the other copies in the restart and still be running.
func (c *Case) wasWrittenWithoutQuorum(token string) bool {
	if c.Quorum < 2 || c.quorumLostAt.IsZero() {
		return false
	}
	written := false
	for _, b := range c.ballots {
		if !b.stores(token) || c.isInQuarantine(b) {
			continue
		}
		mayBeOlder := b.Sample.AbsentAt().Before(c.quorumLostAt)
		if mayBeOlder || b.Sample.Reading.Recognised().Library != dialect.Dlock {
			return false
		}
		written = true
	}
	return written && !c.wasSeenToHold(token)
}

func (c *Case) wasSeenToHold(token string) bool {
	showsHold := func(e Event) bool { return e.Kind != WentSplit && e.Token == token }
	story := c.locks.of(c.id.Key)
	if story != nil && slices.ContainsFunc(story.ring.view(), showsHold) {
		return true
	}
	return c.track.holder == holder{held: true, token: token} || slices.ContainsFunc(c.pending, showsHold)
}

func (c *Case) isInQuarantine(b *Ballot) bool { return c.now.Before(b.Node.QuarantineEnds) }
