package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// Nodes are read at different times, so a lock that is acquired or released meanwhile seems to lack votes. The votes
// are known to have existed together only if all nodes give them again, in reads that began after the first reads had
// ended.
//
// A Look rereads the key until the nodes have repeated their votes. A Watch has no time for that, and may lack the vote
// of a late node. Instead it keeps the lock's last verdict, until the token with the most votes is found on the same
// nodes again.

// mostChanges is how often the votes may change before a Watch stops postponing its verdict. Package judge then
// concludes that the lock changes hands all the time, unless the same token was present in all those reads.
const mostChanges = 4

// doubt records a key's disagreeing votes, which may have been read during different holds.
type doubt struct {
	votes       string    // as encoded by [judge.Ballots]
	changes     int       // how often the votes have changed
	readBy      time.Time // when the first reads with these votes had all ended
	postponedAt time.Time // zero unless a snapshot has kept the last verdict because of these votes
}

// with returns d updated for a read that gave these ballots; votes is their encoding as a string. If the votes are the
// same as those in d, d is returned unchanged.
func (d doubt) with(ballots judge.Ballots, votes string) doubt {
	if d.votes == votes && !d.readBy.IsZero() {
		return d
	}
	if !d.readBy.IsZero() {
		d.changes++
	}
	d.votes = votes
	d.postponedAt = time.Time{}
	for _, b := range ballots {
		if b.Sampled && b.Sample.Received().After(d.readBy) {
			d.readBy = b.Sample.Received()
		}
	}
	return d
}

// hasLasted reports whether each reachable node was read again, at least recheckPause after these votes were first
// seen.
func (d doubt) hasLasted(ballots judge.Ballots) bool {
	return !slices.ContainsFunc(ballots, func(b *judge.Ballot) bool {
		return b.Answers && (!b.Sampled || b.Sample.Sent().Sub(d.readBy) < recheckPause)
	})
}

// recordDoubt remembers the votes of a key on which the nodes disagree, for the next polls of a Watch.
func (in *inspection) recordDoubt(k *knownKey, ballots judge.Ballots) {
	if in.purpose == forWatch {
		k.track.RecordQuorum(ballots, in.inspector.quorum)
		in.doubts[k] = in.doubts[k].with(ballots, ballots.Leading(in.inspector.quorum))
	}
}

// postpones reports whether a key keeps its last verdict in this snapshot. That happens when the lock lacks the votes
// of some nodes, possibly just because it was acquired or released between the reads of two nodes. The verdict never
// waits for a node that has failed or stopped replying.
func (in *inspection) postpones(k *knownKey, ballots judge.Ballots, now time.Time) bool {
	if in.purpose != forWatch || in.inspector.quorum < 2 {
		return false
	}
	mayBeChangingHands := ballots.LackVotes(in.inspector.quorum) && k.track.HasNewVotes(ballots)
	if !mayBeChangingHands || in.stallHidesLocks(now) {
		delete(in.doubts, k)
		return false
	}

	in.recordDoubt(k, ballots)
	d := in.doubts[k]
	_, voters := in.voters(k.key)
	isUndecided := ballots.State(in.inspector.quorum) == judge.Unknown
	for n, m := range voters {
		// Wait for a late node only if the lock's state is unknown without it, since its reply may take many polls.
		isNeeded := !m.late || isUndecided
		if !isNeeded || !m.isReplying(now) || !d.awaits(m, ballots[n]) {
			continue
		}
		k.track.RecordTokens(ballots, in.inspector.quorum)
		if d.changes >= mostChanges {
			break
		}
		if d.postponedAt.IsZero() {
			d.postponedAt = now
			in.doubts[k] = d
		}
		return true
	}
	delete(in.doubts, k)
	return false
}

// awaits reports whether the verdict has to wait until voter m reads the key again. Once a snapshot has postponed the
// verdict, the wait ends when m has finished its next job, even if that job did not read this key, as can happen among
// very many locks.
func (d doubt) awaits(m *member, b *judge.Ballot) bool {
	isDenied := b.Sample.Presence == evidence.Forbidden // a denied read is rarely retried, so do not wait for it
	isReadAgain := b.Sampled && !b.Sample.Sent().Before(d.readBy)
	switch {
	case isDenied, isReadAgain:
		return false
	case d.postponedAt.IsZero():
		return true
	}
	// Require a strictly later request: a request launched at postponedAt may be the read that caused the postponement.
	hasHadRequest := !m.busy && m.launched.After(d.postponedAt)
	return !hasHadRequest
}

// keepVerdict returns a ruling that repeats the key's last verdict, and queues the key for another classification.
func (in *inspection) keepVerdict(p *draft, k *knownKey) judge.Ruling {
	in.mark(k)
	if k.lock == nil {
		// The key has no earlier verdict, so this snapshot leaves it out. Up to the end of the first scan it counts as
		// pending, which makes the snapshot incomplete. Later it does not: the key has only just been written, and a
		// busy, healthy system would otherwise never get a complete snapshot.
		if p.Scan.Passes <= 1 {
			p.Scan.Pending++
			in.leaders.CountPending(k.key)
		}
		return judge.Ruling{Disputed: true}
	}
	if overdue(k.lock, p.At) {
		in.keyCounts.remove(k)
	}
	kept := *k.lock // a copy, since the scheduler may change it and the last snapshot has the original
	return judge.Ruling{Lock: &kept, Disputed: true}
}
