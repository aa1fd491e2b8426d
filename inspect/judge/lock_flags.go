package judge

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxExpiringThreshold caps the remaining validity below which a lock is flagged as expiring.
	// firstExpiringThreshold is the threshold for a lock that was sampled only once.
	maxExpiringThreshold   = 2 * time.Second
	firstExpiringThreshold = time.Second
	// shortHold is how long a bare quorum is attributed to a race between clients; see raceOverAt.
	shortHold = 10 * time.Second
)

// expiringBelow is the remaining validity below which a lock is flagged. With a tenth of the full TTL, a
// lock that is renewed at a third or half of it is not flagged before each renewal. After one sample the
// full TTL is unknown, so only an imminent expiry is flagged.
func expiringBelow(full time.Duration, samples int16) time.Duration {
	if samples < 2 {
		return firstExpiringThreshold
	}
	return min(maxExpiringThreshold, full/10)
}

// flags decides which of NoExpiry, Stuck, Expiring, Degraded and Leftover apply to the lock. It also
// records when the first of its consecutive holds with a bare quorum was seen.
func (c *Case) flags() []Flag {
	l := c.lock
	var flags []Flag
	bare := l.State == Held && l.Votes.Agree == l.Votes.Need && l.Votes.Agree < l.Votes.Of
	if tr := c.track; !bare || l.Votes.Agree+c.verdict.Silent == l.Votes.Of {
		tr.bareSince = 0
	} else if tr.bareSince == 0 {
		tr.bareSince = tr.firstSeen()
	}

	if l.State == Expired {
		return nil
	}
	if l.Expiry.Never && !l.Habits.Session {
		flags = append(flags, NoExpiry)
	}
	if l.State != Held {
		return flags
	}
	isOld := l.Stated == nil && !l.HeldSince.IsZero() && c.age() >= c.StuckAfter
	if isOld && !c.isRunMarker() && !c.usuallyExpires() {
		flags = append(flags, Stuck)
	}
	// The lock may have been renewed since the nodes were queried, so use the validity at that time.
	if left, ok := l.Valid(c.lastReplyAt()); ok && left < expiringBelow(l.FullTTL, c.track.samples) && !renewedLate(l) {
		flags = append(flags, Expiring)
	}
	isAwaited := func(b *Ballot) bool { return b.Late && !b.voteKnown() }
	isNoRace := bare && (!c.now.Before(c.raceOverAt()) || c.hasStaleCopy())
	if isNoRace && !slices.ContainsFunc(c.ballots, isAwaited) {
		flags = append(flags, Degraded)
	}
	if len(leftovers(l)) > 0 {
		flags = append(flags, Leftover)
	}
	return flags
}

// raceOverAt is until when a bare quorum is attributed to clients that raced for the lock, which is usual
// with Redlock. It is zero if the start of the hold was not seen, or if nodes are the cause: only
// unreachable ones lack the token, or one had an outage during the hold.
func (c *Case) raceOverAt() time.Time {
	tr := c.track
	v := &c.verdict
	since := cmp.Or(tr.bareSince, tr.firstSeen()).Time()
	startSeen := c.steps > 0 && (tr.start[pollWithout] != 0 || tr.reset)
	onlyUnreachableLack := v.Agree+v.Silent == len(c.ballots)
	hadOutage := func(b *Ballot) bool { return b.voteKnown() && c.past(b).wasAwaySince(since) }
	if !startSeen || onlyUnreachableLack || slices.ContainsFunc(c.ballots, hadOutage) {
		return time.Time{}
	}
	return since.Add(shortHold)
}

// renewedLate reports whether the holder was seen renewing just before the expiry, as its
// library does by design. A low TTL then does not mean that a renewal is missing.
func renewedLate(l *Lock) bool {
	if !l.RenewsLate() || l.Renewals <= 0 {
		return false
	}
	return l.RenewalPeriod == 0 || l.RenewalPeriod > l.FullTTL*3/4
}

// leftovers lists the nodes that store a value other than the tokens of the lock's holders.
func leftovers(l *Lock) []string {
	holders := l.Holders()
	notAHolder := func(token string) bool {
		return !slices.ContainsFunc(holders, func(o Owner) bool { return o.Token == token })
	}
	return l.nodes(func(c *Copy) bool {
		switch {
		case c.Answer == AnswerOther && (!c.HasToken || len(c.Parts()) > 0):
			return true
		case c.Answer != AnswerHeld && c.Answer != AnswerOther:
			return false
		case !c.HasToken || len(holders) == 0:
			return false
		default:
			return notAHolder(c.Token) || slices.ContainsFunc(c.Tokens, notAHolder)
		}
	})
}

// lastReplyAt is the time of the latest reply about the lock from a reachable node, at most now.
func (c *Case) lastReplyAt() time.Time {
	var last time.Time
	for _, b := range c.ballots {
		if at := b.Sample.Received(); b.Answers && b.Sampled && at.After(last) {
			last = at
		}
	}
	if last.IsZero() || last.After(c.now) {
		return c.now
	}
	return last
}
