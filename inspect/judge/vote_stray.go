package judge

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/timeorder"
)

// A node that hung runs old commands when it wakes, and a release may miss a node. Either leaves a stray copy, which
// harms no client. But on an odd number of nodes every partial lock leaves a quorum free, so the votes cannot tell such
// a copy from a hold that has lost its quorum. It is a stray only if nothing says that its client may rely on it.

// isStray needs the lock's copies and flags.
func (c *Case) isStray() bool {
	token, isAlone := c.loneToken()
	if !isAlone || c.lock.attemptedInQuarantine || c.lost() != nil || c.hasUnsettledNode() {
		return false
	}
	shown := c.shownToken(holder{held: true, token: token})
	last := lastEventOfHold(slices.Concat(c.lock.History, c.pending[c.firstEvent:]), shown)
	if last != nil && !last.isRelease(shown) || c.track.quorums.lacksRelease(token) {
		return false
	}
	wasReleased := last != nil && c.lock.identifiesWriter(token)
	return !c.isRenewedAfter(last) && !c.lossMayExplain(token, wasReleased)
}

// trackRelease remembers how the last hold has lost its quorum.
func (c *Case) trackRelease(events []Event) {
	h := c.track.quorums
	if len(events) == 0 || h == nil || h.ended[0].token == "" {
		return
	}
	shown := c.shownToken(holder{held: true, token: h.ended[0].token})
	last := lastEventOfHold(events, shown)
	if last == nil {
		return
	}
	next := *h
	next.ended[0].lacksRelease = !last.isRelease(shown)
	c.track.quorums = &next
}

func (h *quorumHistory) lacksRelease(token string) bool {
	isUnreleased := func(e endedQuorum) bool { return e.token == token && e.lacksRelease }
	return h != nil && slices.ContainsFunc(h.ended[:], isUnreleased)
}

// mayBeStray reports whether the lock has only copies without a quorum.
func (c *Case) mayBeStray() bool {
	return c.Quorum > 1 && (c.lock.State == Partial || c.hasOnlyLeftover)
}

// loneToken returns the only token of a certain lock, if all its copies expire and they leave a quorum free.
func (c *Case) loneToken() (token string, isAlone bool) {
	l := c.lock
	if !c.mayBeStray() || !l.IsCertain() || c.anyWrongType() {
		return "", false
	}
	for i := range l.Copies {
		one := &l.Copies[i]
		switch {
		case one.Answer != AnswerHeld && one.Answer != AnswerOther:
		case !one.HasToken, one.Tokens != nil, one.Expiry.Never, isAlone && one.Token != token:
			return "", false
		default:
			token = one.Token
			isAlone = true
		}
	}
	return token, isAlone && c.canGrantQuorum()
}

// canGrantQuorum reports whether enough nodes lack the key, and can grant it.
func (c *Case) canGrantQuorum() bool {
	canGrant := func(b *Ballot) bool { return b.observe().Reply == Free && b.Master == "" && !c.past(b).rejectsLocks }
	return countFunc(c.ballots, canGrant) >= c.Quorum
}

// hasUnsettledNode reports whether a node that replies is in quarantine, or may have restarted at any time.
func (c *Case) hasUnsettledNode() bool {
	return slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		return b.Answers && (c.withholdsVote(b) || !c.past(b).boot.Known)
	})
}

// WasReleasedBy reports whether the lock's history shows that the holder with this token has released it.
func (l *Lock) WasReleasedBy(token string) bool {
	last := lastEventOfHold(l.History, token)
	return last != nil && last.isRelease(token) && l.identifiesWriter(token)
}

// identifiesWriter is false for a value that each hold writes again, whose release may be that of an earlier hold.
func (l *Lock) identifiesWriter(token string) bool {
	return !slices.ContainsFunc(l.Copies, func(c Copy) bool { return c.Stores(token) && !hasOneWriter(c.read, token) })
}

// lastEventOfHold returns the latest event which shows that a token has had a quorum, or nil.
func lastEventOfHold(events []Event, token string) (last *Event) {
	for i := range events {
		e := &events[i]
		isOfHold := e.Kind != WentSplit && e.Token == token || e.Kind == HandedOver && e.Why().FromToken == token
		// After a forced release, polling finds the key gone as if its holder had released it.
		followsForce := last != nil && last.Forced() && e.Kind == Released
		if isOfHold && !followsForce && e.Kind != AlarmEnded {
			last = e
		}
	}
	return last
}

// isRelease reports whether the event ends the hold of a token early, and no loss of data explains that.
func (e *Event) isRelease(token string) bool {
	isEnd := e.Kind == Released || e.Kind == HandedOver && e.Token != token
	mayHaveExpired := e.Why().Has(CauseAfterExpiry)
	return isEnd && !mayHaveExpired && !e.Forgotten() && !e.PossiblyEvicted()
}

// isRenewedAfter reports whether a copy was renewed after its release, or at all if that is nil. A node that wakes also
// runs the renewals from before the release, so those that it shows just then do not count.
func (c *Case) isRenewedAfter(release *Event) bool {
	if release == nil && c.lock.Renewals > 0 {
		return true
	}
	for n, b := range c.ballots {
		var since time.Time
		if release != nil {
			since = timeorder.Later(release.At, c.past(b).gapEnded.Add(longPause(c.interval)))
		}
		one := &c.lock.Copies[n]
		if one.Change == Renewed && one.ChangedAt.After(since) {
			return true
		}
	}
	return false
}

// lossMayExplain reports whether a token would have a quorum with the nodes that may have lost it.
func (c *Case) lossMayExplain(token string, wasReleased bool) bool {
	erased := countFunc(c.ballots, func(b *Ballot) bool {
		return b.observe().Reply == Free && !c.wasSeenToLack(b, token) && c.mayHaveLost(b, token, wasReleased)
	})
	return c.lock.hasQuorumWith(token, erased)
}

// mayHaveLost reports whether a node that lacks a token may have lost it. A release rules that out, except for routine
// evictions, which look like releases.
func (c *Case) mayHaveLost(b *Ballot, token string, wasReleased bool) bool {
	l := c.lock
	past := c.past(b)
	recently := c.now.Add(-max(RestartShown, l.FullTTL))
	mayHaveErased := func(at time.Time) bool {
		isOlder := func(one Copy) bool { return one.isVoteFor(token) && l.mayPredate(&one, at) }
		return at.After(recently) && slices.ContainsFunc(l.Copies, isOlder)
	}
	// A copy that was loaded from disk is older than its node's start, and the other nodes' files may lack it. That
	// includes an append-only file, which is usually synced only once a second.
	mayHaveLoadedIt := func(other *Ballot) bool { return other.stores(token) && !c.past(other).startedEmpty }
	switch {
	case mayHaveErased(past.evicted.to):
		return true
	case wasReleased:
		return false
	case mayHaveErased(past.replacedData):
		return true
	case !mayHaveErased(past.boot.Value):
		return false
	case slices.ContainsFunc(c.ballots, mayHaveLoadedIt):
		return true
	}
	return slices.Contains(c.startsSince(recently).MayHaveErased(l, token), b.Node.Name)
}

func (c *Case) startsSince(since time.Time) Starts {
	starts := make(Starts)
	for _, b := range c.ballots {
		boot := c.past(b).boot
		if boot.Known && boot.Value.After(since) {
			starts[b.Node.Name] = boot.Value
		}
	}
	return starts
}

// withStrayMark completes a finding about copies without a quorum.
func (c *Case) withStrayMark(f Finding) Finding {
	f.Stray = c.isStray()
	if f.Stray {
		f.At = happenedAt(cmp.Or(c.track.goneAt, c.track.firstSeen(), evidence.MomentOf(c.now)).Time())
	}
	return f
}

func (c *Case) strayText() string {
	return "The token exists on " + outOf(c.ballots.replying(Stores), len(c.ballots)) +
		". That is no quorum, and keeps no client out."
}

func (c *Case) strayAdvice() string {
	return "Let the copy expire at " + clock(c.lock.Expiry.At, c.now) + ". Until then, each holder has fewer votes."
}
