package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// Nodes are read at different times, so a lock that is acquired or released meanwhile seems to lack votes. If all nodes
// give the same votes again, in reads that began after the first ones had ended, those votes did exist together.
//
// A Look rereads until that is so. A Watch has no time for that, and may lack the votes of a late node. It keeps the
// lock's last verdict instead, until its leading token is found on the same nodes again.

// mostChanges is how often the votes may change before a Watch reports them all the same. Package judge then
// takes the lock for a hot one, unless some token has stayed.
const mostChanges = 4

// doubt is what is known of votes that may be from different holds.
type doubt struct {
	votes       string    // as encoded by [judge.Ballots]
	changes     int       // of those
	readBy      time.Time // when the first reads with these votes had all ended
	postponedAt time.Time // zero unless a snapshot has kept the last verdict because of these votes
}

// with returns the doubt after a read that found these votes.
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

// hasLasted reports whether the nodes that reply were read again after at least recheckPause.
func (d doubt) hasLasted(ballots judge.Ballots) bool {
	return !slices.ContainsFunc(ballots, func(b *judge.Ballot) bool {
		return b.Answers && (!b.Sampled || b.Sample.Sent().Sub(d.readBy) < recheckPause)
	})
}

// noteVotes takes the ballots of a key on which the nodes disagree.
func (in *inspection) noteVotes(k *knownKey, ballots judge.Ballots) {
	if in.purpose == forWatch {
		k.track.NoteQuorum(ballots, in.inspector.quorum)
		in.doubts[k] = in.doubts[k].with(ballots, ballots.Leading(in.inspector.quorum))
	}
}

// postpones reports whether a key keeps its last verdict in this snapshot. Votes that leave nothing to report count
// at once, and so does the loss of a node.
func (in *inspection) postpones(k *knownKey, ballots judge.Ballots, now time.Time) bool {
	if in.purpose != forWatch || in.inspector.quorum < 2 {
		return false
	}
	mayBeChangingHands := ballots.LackVotes(in.inspector.quorum) && k.track.HasNewVotes(ballots)
	if !mayBeChangingHands || in.stallHidesLocks(now) {
		delete(in.doubts, k)
		return false
	}

	in.noteVotes(k, ballots)
	d := in.doubts[k]
	_, voters := in.voters(k.key)
	isUndecided := ballots.State(in.inspector.quorum) == judge.Unknown
	for n, m := range voters {
		isNeeded := !m.late || isUndecided // a slow node may take many polls
		if !isNeeded || !m.isReplying(now) || !d.awaits(m, ballots[n]) {
			continue
		}
		k.track.NoteTokens(ballots, in.inspector.quorum)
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

// awaits reports whether a voter's next sample is needed. Each voter gets one more request after a postponement: among
// very many locks, that may not include the key.
func (d doubt) awaits(m *member, b *judge.Ballot) bool {
	isDenied := b.Sample.Presence == evidence.Forbidden // such a key is rarely tried again
	isReadAgain := b.Sampled && !b.Sample.Sent().Before(d.readBy)
	switch {
	case isDenied, isReadAgain:
		return false
	case d.postponedAt.IsZero():
		return true
	}
	// A request with the same time as the postponement may be the one that led to it.
	hasHadRequest := !m.busy && m.launched.After(d.postponedAt)
	return !hasHadRequest
}

// keepVerdict is the ruling on a key that must be read again first.
func (in *inspection) keepVerdict(p *draft, k *knownKey) judge.Ruling {
	in.mark(k)
	if k.lock == nil {
		if p.Scan.Passes <= 1 { // later it has only just been written, and a healthy system often has such a key
			p.Scan.Pending++
			in.leaders.NotePending(k.key)
		}
		return judge.Ruling{Disputed: true}
	}
	if overdue(k.lock, p.At) {
		in.keyCounts.remove(k)
	}
	kept := *k.lock // the scheduler may change a ruling's lock, and the last snapshot has this one
	return judge.Ruling{Lock: &kept, Disputed: true}
}
