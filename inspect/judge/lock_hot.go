package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// A hot lock changes holder faster than it is read, and so is often sampled halfway through an acquire or a
// release. The nodes then disagree although nothing is wrong, and two reads see different holds.

const (
	// hotAfter is how many holds in a row, each seen in one read only, make a lock hot.
	hotAfter = 3
	// hotGap is the longest time between those holds, however long the refresh interval.
	hotGap = 3500 * time.Millisecond
	// hotIntervals is for how many refresh intervals a free lock stays hot.
	hotIntervals = 8
	// confirmedAfter is how far apart two reads of a token must be to confirm it.
	confirmedAfter = 90 * time.Millisecond
)

const (
	hotText   = "The holder changes faster than dlock refreshes. Such short holds are not timed, and votes may show an acquire or a release in progress."
	hotAdvice = "Polling cannot see how long clients wait for it. If they are slow, dlock why measures the waits."
)

// Hot reports whether the lock changes holder faster than it is read. Its State is then transient: Split,
// Partial and Unknown are not problems, since a second read did not find the same tokens.
func (l *Lock) Hot() bool { return l.hasFinding(evidence.FindingHot) }

// Hot reports whether this event represents all holds of a lock that has become [Lock.Hot]. It ends the
// previous hold and starts none; the next [Taken] does.
func (e *Event) Hot() bool { return e.Kind == HandedOver && e.Why().Has(CauseHot) }

// turnover is the history of a lock whose tokens change quickly. It is immutable: clones of a track share it.
type turnover struct {
	tokens    []tokenSeen     // those that the nodes stored at the last read
	last      evidence.Moment // when a hold last ended that was read only once
	brief     uint8           // the number of such holds in a row, up to hotAfter
	rechecked bool            // a disagreement was read twice, and is still unconfirmed
}

// tokenSeen is the first and the last read of a token on one node. Reads of different nodes are not
// compared, since they are apart even within one poll.
type tokenSeen struct {
	node        int
	token       string
	first, last time.Time
}

func (t *turnover) hot() bool { return t != nil && t.brief == hotAfter }

// persisted is how long a token is known to have been stored.
func (t *turnover) persisted(token string) time.Duration {
	var longest time.Duration
	for _, s := range t.tokens {
		if s.token == token {
			longest = max(longest, s.last.Sub(s.first))
		}
	}
	return longest
}

func (t *turnover) confirms(token string) bool { return t.persisted(token) >= confirmedAfter }

// nextTurnover is the track's turnover with the tokens that the nodes store now.
func (tr *openTrack) nextTurnover(ballots Ballots) *turnover {
	var before turnover
	if tr.turnover != nil {
		before = *tr.turnover
	}
	t := before
	t.tokens = nil
	for n, b := range ballots {
		o := b.observe()
		if o.Reply != Stores {
			continue
		}
		seen := tokenSeen{n, o.Token, b.Sample.Received(), b.Sample.Sent()}
		if n < len(tr.nodes) && tr.nodes[n].answered() {
			if last := tr.nodes[n].ballot(b.Node); last.stores(o.Token) {
				seen.first = last.Sample.Received()
			}
		}

		same := func(s tokenSeen) bool { return s.node == n && s.token == o.Token }
		if at := slices.IndexFunc(before.tokens, same); at >= 0 && before.tokens[at].first.Before(seen.first) {
			seen.first = before.tokens[at].first
		}
		t.tokens = append(t.tokens, seen)
	}
	return &t
}

// exclusive reports whether a quorum of nodes replies, each with one holder's token or with nothing. Only
// such a lock can be hot.
func (ballots Ballots) exclusive(quorum int) bool {
	replies := 0
	for _, b := range ballots {
		switch o := b.observe(); {
		case o.Reply == Silent:
		case o.Reply == Free, o.Reply == Stores && !o.Shared && len(o.Others) == 0 && !dialect.IsHashToken(o.Token):
			replies++
		default:
			return false
		}
	}
	return replies >= quorum
}

// Recheck reports whether nodes that disagree must be read once more, after a pause,
// before their tokens count as persistent. If so, it remembers those tokens for the
// next Step. A hot lock needs no extra read: its next Step is the second read.
// Missing votes need that read even if their token is old, since its release may be on its way through the nodes.
func (tr *Track) Recheck(ballots Ballots, quorum int) bool {
	if tr.open().turnover.hot() {
		return false
	}
	hasNewToken := tr.RecordTokens(ballots, quorum)
	return hasNewToken || ballots.LackVotes(quorum)
}

// RecordTokens takes a read between two steps on which the nodes disagree, so that the next Step knows which tokens
// have persisted. It reports whether some token has yet to.
func (tr *Track) RecordTokens(ballots Ballots, quorum int) (isUnconfirmed bool) {
	if !ballots.exclusive(quorum) {
		return false
	}
	open := tr.open()
	t := open.nextTurnover(ballots)
	if !slices.ContainsFunc(t.tokens, func(s tokenSeen) bool { return !t.confirms(s.token) }) {
		return false
	}
	t.rechecked = true
	open.turnover = t
	open.close()
	return true
}

// trackTurnover decides whether the lock is hot, and adds an event when it becomes so.
func (c *Case) trackTurnover() {
	tr := c.track
	v := &c.verdict
	tracked, _ := v.trackedHolder()
	wasReadOnce := tr.samples == 1 && !tr.gone && !tr.tracked.tokenUnknown
	brief := wasReadOnce && tracked != tr.tracked && !c.hasHiddenCopy()
	if tr.turnover == nil && !brief {
		return
	}

	wasHot := tr.turnover.hot()
	if c.Store == dialect.Redis && c.ballots.exclusive(c.Quorum) {
		tr.turnover = c.countTurnover(brief)
	} else {
		tr.turnover = nil
	}
	switch hot := tr.turnover.hot(); {
	case hot && !wasHot:
		c.eventFor(HandedOver, holder{}, Reason{Cause: CauseHot})
	case wasHot && !hot:
		// No event has reported the current holder.
		tr.holder = holder{}
		tr.split = false
	}

	if t := tr.turnover; t != nil {
		unanimous := v.Agree+v.Silent == len(c.ballots)
		heldOrFree := v.State == Held || v.State == Expired
		caughtMidway := c.unconfirmed && !unanimous
		c.hot = t.hot() && heldOrFree || caughtMidway
	}
}

// countTurnover returns the turnover after this step, or nil if there is nothing to keep. brief is set if a
// hold has just ended that was read only once.
func (c *Case) countTurnover(brief bool) *turnover {
	before := c.track.turnover
	v := &c.verdict
	now := evidence.MomentOf(c.now)
	gap := min(hotGap, c.interval*7/2)
	if before.hot() {
		gap = min(hotIntervals*c.interval, c.Tombstone)
	}
	over := before != nil && time.Duration(now-before.last) >= gap
	if over && !before.rechecked {
		// A step in between would have dropped its tokens, and an unchanged lock gets no such step.
		c.track.turnover = nil
	}

	t := c.track.nextTurnover(c.ballots)
	if over {
		t.brief = 0
	}
	if brief {
		t.brief = min(t.brief+1, hotAfter)
		t.last = now
	}

	need := confirmedAfter
	justChangedHolder := t.hot() || t.rechecked && t.brief > 0
	nodesDisagree := v.State == Split || v.State == Partial
	if justChangedHolder && c.interval < hotGap && nodesDisagree {
		// A failed acquisition on slow nodes can outlast the second read. The holder has just changed, so
		// wait for the next refresh, unless that is far off.
		need = max(need, c.interval/2)
	}
	confirmed := countFunc(v.Tallies, func(tokenVotes Tally) bool { return t.persisted(tokenVotes.Token) >= need })
	switch {
	case v.State == Split && confirmed > 1:
		t.brief = 0
	case v.State == Held && t.persisted(v.Tallies[0].Token) > c.interval/2:
		t.brief = 0
	case !t.hot() && !t.rechecked, len(v.Tallies) == 0:
	default:
		c.unconfirmed = v.State == Split || t.persisted(v.Tallies[0].Token) < need
	}

	t.rechecked = t.rechecked && confirmed < len(v.Tallies)
	if t.brief == 0 && !t.rechecked {
		return nil
	}
	return t
}

// confirmedFlags drops the flags that rest on a token which was read only once.
func (c *Case) confirmedFlags(flags []Flag) []Flag {
	t := c.track.turnover
	v := &c.verdict
	if t == nil || !t.hot() && !t.rechecked {
		return flags
	}
	return slices.DeleteFunc(flags, func(f Flag) bool {
		switch f {
		case Degraded: // unless only unreachable nodes lack the token, which every holder will find
			return c.unconfirmed && v.Agree+v.Silent < len(c.ballots) && !c.hasStaleCopy()
		case Expiring:
			return c.unconfirmed && c.hot
		case Leftover:
			return !slices.ContainsFunc(v.Tallies[1:], func(other Tally) bool { return t.confirms(other.Token) })
		}
		return false
	})
}
