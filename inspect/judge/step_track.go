package judge

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Track is the state of one lock that is kept between steps. There may be a million of them, so rarely used
// fields are in details, and small fields are adjacent to avoid padding.
type Track struct {
	everPresent     bool // some node has had the key at some time
	settled         bool // the holder, or that there is none, was known at some time
	noTTL           bool
	noTTLUnreported bool // the hold was acquired without a TTL, and has no event for that yet
	identity        dialect.Identity
	identified      bool
	valueForm       valueForm
	masked          bool // the holder's value was masked
	reportedStart   bool // reportedAt is when the hold began
	isGuessable     bool // some masked value of the key could be found from its hash
	withoutTTL      bool // with expiresAt, the stored form of openTrack.expiry
	count           countTrend
	// samples and renewals count for the tracked holder. samples saturates at its maximum.
	samples  int16
	renewals int32

	nodes     []nodeTrack
	unusual   *details // nil for most locks
	expiresAt time.Time
	lastRead  *evidence.Reading // the reading that contained lastOwner, or nil
	// lastQuorum is when the holder was last seen with a quorum, while the state is undecided. It is not in
	// details because a node failure can set it for all locks.
	lastQuorum evidence.Moment

	// The remaining fields are about the tracked holder.
	start      startBounds
	usedBefore evidence.Moment // the last access to the key, if an earlier dlock run has reset the idle time
	fullTTL    time.Duration
}

// contention is the extra state of a lock that has several holders, disagreeing nodes or waiters.
type contention struct {
	otherHolders []Hold          // as last seen
	dispute      string          // the last accepted result of [Ballots.Dispute]
	waiting      int             // the last count of waiters
	increases    int             // how often the number of waiters has risen since it last fell
	lastIncrease evidence.Moment // when it last rose
	stable       bool            // it has not risen for growingFor
	// lostInOutage has the nodes that came back without the holder's token while the state is undecided.
	lostInOutage []string
	// released is when the reachable nodes showed the holder's release during that time, or zero.
	released evidence.Moment
}

func (tr *details) contention() contention {
	if tr.contended == nil {
		return contention{}
	}
	return *tr.contended
}

func (tr *details) setContention(c contention) {
	noOtherTokens := c.otherHolders == nil && c.dispute == ""
	noWaiters := c.waiting == 0 && c.increases == 0
	noLoss := c.lostInOutage == nil && c.released == 0
	if noOtherTokens && noWaiters && noLoss {
		tr.contended = nil
		return
	}
	tr.contended = new(c) // &c would allocate on every call
}

// holder identifies who holds a lock: no client (the zero value), a client whose token is unknown, or a token.
type holder struct {
	held         bool
	tokenUnknown bool
	nonToken     bool // the token is unknown because the value is not one
	token        string
}

// nodeTrack is the part of a node's last sample that the next one is compared with. It is zero before the first.
type nodeTrack struct {
	presence    evidence.Presence
	never, torn bool
	outlived    bool // the hold of this copy has ended elsewhere; see vote_hidden_copy.go
	ttl         time.Duration
	asked       *evidence.Trip
	reading     *evidence.Reading
	last        *nodeChange
}

func (n nodeTrack) answered() bool { return n.asked != nil }

// ballot returns the node's last reply, as far as it is kept.
func (n nodeTrack) ballot(of *NodeStatus) Ballot {
	return Ballot{Node: of, Sampled: true, Sample: n.sample()}
}

func (n nodeTrack) sample() evidence.Sample {
	return evidence.Sample{Presence: n.presence, Never: n.never, Life: n.ttl, Asked: n.asked, Reading: n.reading}
}

// nodeChange is what last happened on one node.
type nodeChange struct {
	kind EventKind
	at   time.Time
	// renewals times the node's consecutive renewals while the lock is split. Otherwise it is nil.
	renewals *renewalTimer
}

// Clone returns an independent copy, or nil for nil. A release must see each stored token, so the copy knows no leftovers.
func (tr *Track) Clone() *Track {
	if tr == nil {
		return nil
	}
	c := *tr
	c.nodes = slices.Clone(tr.nodes)
	if tr.unusual != nil {
		c.unusual = new(*tr.unusual)
		c.unusual.quorums = nil
	}
	return &c
}

// lastQuorumAt is the last time at which a quorum stored the holder's token according to earlier steps, or zero.
func (c *Case) lastQuorumAt(h holder) evidence.Moment {
	if at := c.track.lastQuorum; at != 0 {
		return at
	}
	var few [fewNodes]evidence.Moment
	had := few[:0]
	for i, n := range c.track.nodes {
		if last := n.ballot(c.ballots[i].Node); n.answered() && last.has(h) {
			had = append(had, evidence.MomentOf(n.asked.Begin()))
		}
	}
	if len(had) < c.Quorum {
		return 0
	}
	slices.Sort(had)
	return had[len(had)-c.Quorum]
}

// holder returns who holds the lock. settled is false if the verdict is Split or Unknown.
func (v *Verdict) holder() (h holder, settled bool) {
	if v.Strange {
		return holder{held: true, tokenUnknown: true, nonToken: true}, true
	}
	switch v.State {
	case Held:
		if v.Holders == 0 {
			return holder{held: true, tokenUnknown: true}, true
		}
		return holder{held: true, token: v.Tallies[0].Token}, true
	case Partial, Expired:
		return holder{}, true
	default:
		return holder{}, false
	}
}

// trackedHolder returns the token whose age and renewals are tracked: the one with most votes, even without a quorum.
func (v *Verdict) trackedHolder() (holder, bool) {
	if len(v.Tallies) > 0 && !v.Tallies[0].isOfHash() {
		return holder{held: true, token: v.Tallies[0].Token}, true
	}
	if h, settled := v.holder(); settled && h.held {
		return h, true
	}
	return holder{}, false
}

// remember stores this step's verdict and samples in the track, for the next step to compare with.
func (c *Case) remember() {
	tr := c.track
	v := &c.verdict
	c.rememberGone()
	if c.attemptWasWithdrawn() { // its client may succeed with the same token later, and the age begins then
		tr.tracked = holder{}
	}
	if s, ok := v.trackedHolder(); ok {
		c.rememberTracked(s)
	}
	if h, settled := v.holder(); settled {
		c.rememberHolder(h)
	}

	confirmedSplit := v.State == Split && !c.unconfirmed
	undecided := v.State == Unknown || v.State == Split
	tr.split = confirmedSplit || tr.split && undecided

	c.rememberSamples()
}

// rememberGone notes since when no node stores the lock. One that comes back has a new hold.
func (c *Case) rememberGone() {
	tr := c.track
	v := &c.verdict
	if v.State == Expired {
		if !tr.gone {
			tr.gone = true
			tr.goneAt = evidence.MomentOf(c.now)
		}
	} else if v.State != Unknown || c.ballots.anyPresent() {
		if tr.gone {
			tr.tracked = holder{}
		}
		tr.gone = false
		tr.goneAt = 0
	}
}

// rememberTracked updates the age and the TTL of the token with the most votes.
func (c *Case) rememberTracked(s holder) {
	tr := c.track
	if s != tr.tracked {
		c.startTracking(s)
	} else {
		c.reviewAge(s)
	}
	if tr.samples == 0 || c.hasNewSample && tr.samples < math.MaxInt16 {
		tr.samples++
	}
	tr.lastOwner = s.token
	tr.lastRead = c.ballots.readingOf(s)

	c.rememberAge()
	c.restoreAge()
	predatesFirstPoll := tr.samples == 1 && tr.start[pollWithout] == 0
	if predatesFirstPoll && c.Memory != nil && !s.tokenUnknown {
		c.recallEarlierRuns()
		c.applyReport()
	}
	c.followTracedRelease()
	tr.fullTTL = max(tr.fullTTL, c.quorumTTL(s))
}

// startTracking drops all evidence about the previous tracked holder.
func (c *Case) startTracking(s holder) {
	tr := c.track
	tr.tracked = s
	tr.start = startBounds{firstPoll: evidence.MomentOf(c.now)}
	tr.samples = 0
	tr.fullTTL = 0
	tr.reportedStart = false
	tr.usedBefore = 0
	tr.seenBeforeGaps = 0
	tr.resetRenewals(c.now)
	tr.ttlDifferSamples = 0
	tr.reset = false
	tr.bareSince = 0
	tr.rewrittenAt = 0
	tr.hungAt = 0
	tr.wasAwaited = false

	tr.start[pollWithout] = evidence.MomentOf(c.notBefore(s))
	if slices.ContainsFunc(tr.contention().otherHolders, func(h Hold) bool { return h.Token == s.token }) {
		tr.start[pollWithout] = 0 // it has shared the lock for an unknown time, and only now comes first
	}
	tr.beganInGap = c.appearedInGap(s)
}

// rememberHolder stores the holders of a lock whose state is known.
func (c *Case) rememberHolder(h holder) {
	tr := c.track
	v := &c.verdict
	tr.holder = h
	tr.masked = c.masks()
	tr.settled = true
	tr.expiry = v.Expiry
	tr.noTTL = h.held && v.Expiry.Never

	cont := tr.contention()
	cont.otherHolders = nil
	for n := 1; n < v.Holders; n++ {
		cont.otherHolders = append(cont.otherHolders, Hold{Token: v.Tallies[n].Token, Expiry: v.Tallies[n].Loss})
	}
	tr.setContention(cont)
}

func (c *Case) rememberSamples() {
	tr := c.track
	for n, b := range c.ballots {
		if b.hasUsableSample() {
			s := &b.Sample
			tr.nodes[n] = nodeTrack{
				presence: s.Presence, never: s.Never, torn: b.Parts != nil && b.Parts.torn,
				ttl: s.Life, asked: s.Asked, reading: s.Reading, last: tr.nodes[n].last, outlived: tr.nodes[n].outlived,
			}
		}
	}
}

// Dispute returns the last accepted disagreement between the nodes; see [Ballots.Dispute].
func (tr *Track) Dispute() string {
	if tr == nil || tr.unusual == nil {
		return ""
	}
	return tr.unusual.contention().dispute
}

// HasNewVotes reports whether some node's value differs from that of the last step.
func (tr *Track) HasNewVotes(ballots Ballots) bool {
	if len(tr.nodes) != len(ballots) {
		return true
	}
	for n, b := range ballots {
		last := tr.nodes[n]
		isUnchanged := last.answered() && evidence.SameValue(last.sample(), b.Sample)
		if b.hasUsableSample() && !isUnchanged {
			return true
		}
	}
	return false
}

// RenewalPeriod is the observed time between renewals of a token, or 0 if unknown.
func (tr *Track) RenewalPeriod(token string) time.Duration {
	if tr == nil || tr.renewals == 0 {
		return 0
	}
	open := tr.open()
	if open.tracked != (holder{held: true, token: token}) {
		return 0
	}
	// One renewal gives no period, but the TTL is an upper bound.
	return cmp.Or(open.renewalTimer.period(), tr.fullTTL)
}

// trackTrends updates the counts that need several steps: TTLs that differ between nodes, and a growing queue.
func (c *Case) trackTrends() {
	tr := c.track
	tr.ttlsDiffer = ttlsDiffer(c.lock)
	switch {
	case tr.ttlsDiffer && c.hasNewSample:
		tr.ttlDifferSamples = min(tr.ttlDifferSamples+1, minTTLDifferSamples)
	case !tr.ttlsDiffer:
		tr.ttlDifferSamples = 0
	}
	cont := tr.contention()
	if n := c.lock.Waiters; n.Known {
		switch {
		case cont.increases > 0 && c.blockingHoldHasEnded(): // the queue grew because of that hold
			cont.increases = 0
		case n.Value > cont.waiting:
			cont.increases++
			cont.lastIncrease = evidence.MomentOf(c.now)
		case n.Value < cont.waiting:
			cont.increases = 0
		}
		cont.waiting = n.Value
		cont.stable = c.now.Sub(cont.lastIncrease.Time()) > growingFor
		tr.setContention(cont)
	}
}

// ttlsDiffer reports whether the first owner's TTLs differ between nodes by more than drift and sampling explain.
func ttlsDiffer(l *Lock) bool {
	if l.State != Held || l.Shared {
		return false
	}
	earliest, latest := expiryRange(l)
	var rtt time.Duration
	for i := range l.Copies {
		c := &l.Copies[i]
		rtt = max(rtt, c.RTT)
	}
	return latest.Sub(earliest) > drift(l.FullTTL)+rtt+evidence.ClockSlack+evidence.RenewalStep
}

// expiryRange returns the earliest and latest expiry of the first owner's copies that have a TTL, on reachable nodes.
func expiryRange(l *Lock) (earliest, latest time.Time) {
	for i := range l.Copies {
		c := &l.Copies[i]
		if c.Answer != AnswerHeld || c.Expiry.At.IsZero() {
			continue
		}
		if at := c.Expiry.At; earliest.IsZero() || at.Before(earliest) {
			earliest = at
		}
		if at := c.Expiry.At; at.After(latest) {
			latest = at
		}
	}
	return earliest, latest
}

// quorumTTL is the TTL that the tracked holder's quorum had when it was sampled.
func (c *Case) quorumTTL(h holder) time.Duration {
	var few [fewNodes]time.Duration
	ttls := few[:0]
	for _, b := range c.ballots {
		if !b.Answers || !b.has(h) {
			continue
		}
		end := b.Sample.Expiry()
		if !h.tokenUnknown {
			end, _ = b.expiryOf(h.token)
		}
		if !end.Never {
			ttls = append(ttls, max(0, end.At.Sub(b.Sample.Sent())))
		}
	}
	k := 1
	if c.verdict.State == Held {
		k = c.Quorum
	}
	if len(ttls) < k {
		return 0
	}
	slices.Sort(ttls)
	return ttls[len(ttls)-k]
}
