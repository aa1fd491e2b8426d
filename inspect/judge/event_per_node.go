package judge

import (
	"slices"

	"dlock/inspect/evidence"
)

// nodeChanges summarises what changed on the individual nodes since the last step.
type nodeChanges struct {
	lost, gained []string // the nodes that lost or gained the holder's token
	// lostInOutage has the nodes that lost the token in an outage or flush, so that the holder may not have released
	// the lock. It includes those that came back while the lock's state was unknown.
	lostInOutage []string
	// released is when the holder's release was seen, if that was before any client held the lock again.
	released evidence.Moment
	// late is set if a node that gained the token still lacked it well after the acquisition.
	late    bool
	renewed bool
}

// compareNodes compares each node's sample with its previous one, and records the change in the track.
func (c *Case) compareNodes() nodeChanges {
	tr := c.track
	var changes nodeChanges
	had := tr.holder
	again := false
	for n, b := range c.ballots {
		if !b.hasUsableSample() {
			continue
		}
		nt := &tr.nodes[n]
		before := tr.nodes[n]
		if kind := c.changeOn(n); kind != "" {
			changes.renewed = changes.renewed || kind == Renewed
			again = again || kind == Renewed && tr.inRound(nt.last)
			nt.last = &nodeChange{kind: kind, at: c.now}
			if kind == Renewed && c.verdict.State == Split {
				nt.last.renewals = c.timeRenewal(before.last)
			}
		}

		has := b.has(had)
		if !had.held || had.tokenUnknown || !nt.answered() {
			continue
		}
		last := nt.ballot(b.Node)
		hadIt := !nt.torn && last.stores(had.token)
		switch {
		case hadIt && !has:
			c.recordLostCopy(&changes, n, before, &last.Sample)
		case !hadIt && has:
			changes.gained = append(changes.gained, b.Node.Name)
			changes.late = changes.late || b.Sample.AbsentAt().After(tr.firstSeen().Time().Add(propagationTime))
		}
	}

	if again {
		tr.round = evidence.MomentOf(c.now)
	}
	c.settleLoss(&changes, had)
	return changes
}

// changeOn classifies the change on voter n since the last step, or returns "" for none. The first step has none.
func (c *Case) changeOn(n int) EventKind {
	before := &c.track.nodes[n]
	sample := &c.ballots[n].Sample
	kind := changeOf(*before, *sample)
	switch {
	case c.steps == 0:
		return ""
	case kind == Ended && c.notExpiredOn(n):
		return Released
	case kind == Renewed && c.verdict.State == Split && rewrittenAfterExpiry(before.sample(), *sample):
		return Taken
	}
	return kind
}

// recordLostCopy records that voter n lacks the holder's token, which it had in the sample last.
func (c *Case) recordLostCopy(changes *nodeChanges, n int, before nodeTrack, last *evidence.Sample) {
	b := c.ballots[n]
	changes.lost = append(changes.lost, b.Node.Name)
	// An unreachable node misses renewals, so its copy may expire long before the lock.
	outage := c.past(b).wasAwaySince(last.Received())
	survived := outage && c.survivedOn(n, before)
	if survived {
		c.releasedOn = append(c.releasedOn, n)
	}
	dataLost := outage && !survived || c.flushedOn(n)
	if dataLost && endKind(last.Expiry(), b.Sample.Asked) == Released {
		changes.lostInOutage = append(changes.lostInOutage, b.Node.Name)
	}
}

// settleLoss adds the copies that earlier outages have lost, and drops them all if the hold ended by itself.
func (c *Case) settleLoss(changes *nodeChanges, had holder) {
	tr := c.track
	if before := tr.contention().lostInOutage; before != nil {
		now := changes.lostInOutage
		changes.lostInOutage = nil
		for _, b := range c.ballots { // in the order of the nodes, not of their return
			if slices.Contains(before, b.Node.Name) && !b.has(had) || slices.Contains(now, b.Node.Name) {
				changes.lostInOutage = append(changes.lostInOutage, b.Node.Name)
			}
		}
	}

	// If enough other nodes lack the token in their latest samples, the hold ended regardless of the restart.
	others := countFunc(c.ballots, func(b *Ballot) bool {
		if len(changes.lostInOutage) == 0 {
			return false
		}
		return b.Sampled && !b.has(had) && !slices.Contains(changes.lostInOutage, b.Node.Name)
	})

	// A random token that comes back was restored. Any other is a new attempt, and does not undo the release.
	earlier := tr.contention().released
	if earlier != 0 && (!c.stillStored(had) || !tr.lastRead.LooksRandom(had.token)) {
		changes.released = earlier
	} else if c.verdict.State != Held && c.releaseSeen(had) {
		changes.released = evidence.MomentOf(c.now)
	}

	// A holder that finds its lock lost deletes the remaining copies, so a release rules
	// out a loss only if no node had restarted by then.
	restartedFirst := func(node string) bool { return c.nodes.of(node).restartedBefore(changes.released.Time()) }
	releasedFirst := changes.released != 0 && !slices.ContainsFunc(changes.lostInOutage, restartedFirst)
	if releasedFirst || others > len(c.ballots)-c.Quorum {
		changes.lostInOutage = nil
	}
}

// endOf classifies the end of a hold with expiry e as Ended (expired) or Released. The hold ended when the
// remaining copies fell below the quorum; single copies may have expired before that.
func (c *Case) endOf(h holder, e evidence.Expiry) EventKind {
	if cause := c.notifiedEnd(h); cause == evidence.KeyExpired {
		return Ended
	} else if cause != 0 || c.expiryRuledOut(h) {
		return Released
	}
	var few [fewNodes]*evidence.Trip
	missed := few[:0]
	for _, b := range c.ballots {
		if b.voteKnown() && !b.has(h) {
			missed = append(missed, b.Sample.Asked)
		}
	}
	if len(missed) == 0 {
		return endKind(e, &evidence.Trip{Sent: c.now, Received: c.now})
	}
	slices.SortFunc(missed, func(a, b *evidence.Trip) int { return a.Begin().Compare(b.Begin()) })
	return endKind(e, missed[min(len(c.ballots)-c.Quorum, len(missed)-1)])
}

// lastLoss classifies how the last copies disappeared: Ended if all of them expired, else Released.
func (c *Case) lastLoss() EventKind {
	last := nodeChange{kind: Released}
	for _, n := range c.track.nodes {
		switch l := n.last; {
		case l == nil:
		case l.kind == Ended && l.at.After(last.at), l.kind == Released && !l.at.Before(last.at): // a release wins a tie
			last = *l
		}
	}
	return last.kind
}

// changeOf classifies the change between two samples of one node, or returns "" for none.
func changeOf(before nodeTrack, s evidence.Sample) EventKind {
	b := before.sample()
	switch {
	case !before.answered():
		if s.Presence == evidence.Present && s.Missed != nil {
			return Taken
		}
		return ""
	case b.Presence == evidence.Present && s.Presence == evidence.Absent:
		return endKind(b.Expiry(), s.Asked)
	case b.Presence == evidence.Absent && s.Presence == evidence.Present:
		return Taken
	case b.Presence != evidence.Present || s.Presence != evidence.Present:
		return ""
	case !evidence.SameValue(b, s):
		return valueChange(b.Reading, s.Reading)
	case !b.Never && s.Never:
		return WentNoTTL
	case evidence.Renewed(b, s):
		return Renewed
	default:
		return ""
	}
}

// endKind returns Ended if a copy was due to expire by the round trip that found it missing, else Released.
func endKind(e evidence.Expiry, missed *evidence.Trip) EventKind {
	if !e.Never && !e.At.IsZero() && !e.At.After(missed.End().Add(evidence.RenewalStep)) {
		return Ended
	}
	return Released
}

// valueChange names what happened to a key that holds something else now.
func valueChange(before, after *evidence.Reading) EventKind {
	if before == nil || after == nil {
		return HandedOver
	}
	without := func(r, other *evidence.Reading) bool {
		return slices.ContainsFunc(r.Tokens(), func(token string) bool {
			_, ok := other.Holder(token)
			return !ok
		})
	}
	went := without(before, after)
	came := without(after, before)
	switch {
	case came && !went:
		return Taken
	case went && !came:
		return Released
	default:
		return HandedOver
	}
}
