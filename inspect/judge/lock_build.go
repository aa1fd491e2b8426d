package judge

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// fill builds the [Lock] from the verdict, the ballots and the track.
func (c *Case) fill() {
	v := &c.verdict
	l := c.Room.locks.One()
	c.lock = l
	l.ID = c.id
	l.Resource = cmp.Or(strings.TrimPrefix(c.id.Key, c.Prefix), c.id.Key)
	l.Stated = c.stated
	l.MayBeStated = dialect.MatchesAny(c.MaskedScopes, c.id.Key)
	l.State = v.State
	l.Expiry = v.Expiry
	l.Votes = Votes{Need: c.Quorum, Agree: v.Agree, Of: len(c.ballots)}

	l.Copies = c.Room.copies.Take(len(c.ballots))
	for n, b := range c.ballots {
		l.Copies[n] = c.copyOf(b, &c.track.nodes[n])
		if one := &l.Copies[n]; one.Answer == AnswerUnreachable || one.Answer == AnswerDenied || one.Repeats() {
			l.Votes.Unreachable++
		}
	}

	c.fillOwners()
	if c.Store != dialect.Redis {
		c.fillStoreDetails()
	} else {
		c.fillClockOffset()
	}
	c.fillCompanions()
	c.fillHistory()
	c.fillTraced()
	l.amongLoans = c.isAmongLoans()

	l.attemptedInQuarantine = c.isAttemptInQuarantine()
	l.Flags = c.flagPossibleLock(c.confirmedFlags(c.flags()))
	l.byGlob = c.track.identity.Why == dialect.ByGlob || c.isConfirmedByUse()
	l.declared = c.Libraries != nil && dialect.MatchesAny(c.Libraries.Locks, c.id.Key)
	l.isolated = l.Has(Perhaps) && c.Libraries.IsIsolated(c.id.Key)
	l.onlyIsolated = c.track.identity.Why == dialect.OnlyIsolated
	l.lacksTTL = c.track.identity.Why == dialect.LacksTTL
	l.countsUp = c.track.count == countRises
	l.outlastsSiblings = c.outlastsSiblings()
	l.hasBriefSiblings = c.hasBriefSiblings()

	c.trackTrends()
	c.classifyRunning()
	l.holdFailover = c.failoverOfHold()
	l.retakenFailover = c.failoverOfRetaken()
	l.Findings = c.findings()
	l.raiseBlocking()
	if v.State == Expired {
		l.GoneAt = c.track.goneAt.Time()
		l.Expiry = evidence.Expiry{}
		c.fillTracedRelease()
	}
}

func (c *Case) copyOf(b *Ballot, nt *nodeTrack) Copy {
	v := &c.verdict
	s := &b.Sample
	first := ""
	if len(v.Tallies) > 0 {
		first = v.Tallies[0].Token
	}
	if b.Master != "" {
		return replicaCopy(b)
	}

	one := Copy{Node: b.Node.Name, Error: s.Err(), parts: b.Parts, clock: clockOf(b.Node), inCluster: b.InCluster}
	if nt.last != nil {
		one.Change = nt.last.kind
		one.ChangedAt = nt.last.at
		if nt.last.renewals != nil {
			one.renewalPeriod = nt.last.renewals.period()
		}
	}
	if b.Sampled {
		one.SampledAt = s.Sent()
		one.RTT = s.Received().Sub(s.Sent())
	}
	if s.Presence == evidence.Present {
		one.Type = s.Reading.Type()
		one.Expiry = s.Expiry()
		one.AbsentAt = evidence.MomentOf(s.AbsentAt())
		one.foreign = s.Content() == evidence.Foreign
		if s.Content() == evidence.Legible {
			one.read = s.Reading
		}
		if only := b.onlyToken(); only != "" {
			one.Token = only
			one.HasToken = true
		} else {
			one.setTokens(b, first)
		}
	}
	one.hadQuorum = v.State == Unknown && one.HasToken && c.track.holder == holder{held: true, token: one.Token}
	c.setAnswer(&one, b, first)
	return one
}

func replicaCopy(b *Ballot) Copy {
	s := &b.Sample
	one := Copy{Node: b.Node.Name, Answer: AnswerReplica, Error: "is a replica of " + b.Master + " and cannot vote"}
	if b.Sampled && s.Presence == evidence.Present {
		one.Expiry = s.Expiry()
	} else if b.Sampled && s.Presence == evidence.Forbidden {
		one.Error += replicaForbids
		one.forbids = true
	}
	return one
}

// setAnswer classifies a node's reply. first is the token with the most votes, if there is one.
func (c *Case) setAnswer(one *Copy, b *Ballot, first string) {
	v := &c.verdict
	s := &b.Sample
	single := c.Quorum == 1
	switch o := b.observe(); {
	case !b.Answers && b.Node.State == NodeDenied:
		one.Answer = AnswerDenied
		one.Error = b.Node.Error
	case !b.Answers && b.Node.Up() && b.Late:
		one.Answer = AnswerPending
		one.Error = "its reply is late"
	case !b.Answers && b.Node.Up():
		one.Answer = AnswerPending
		one.Error = "key not read since the node came back"
	case !b.Answers:
		one.Answer = AnswerUnreachable
		one.Error = b.Node.Error
	case !b.Sampled:
		one.Answer = AnswerPending
		one.Error = "key not read yet"
	case o.Reply == Silent:
		one.Answer = AnswerDenied
		one.foreign = s.Reading != nil && s.Reading.Unrecognised
		one.elsewhere = s.Reading != nil && s.Reading.Elsewhere
	case o.Reply == Free:
		one.Answer = AnswerFree
	case o.Reply == Torn:
		one.Answer = AnswerOther
	case len(v.Tallies) > 0 && b.stores(first):
		one.Answer = AnswerHeld
	case o.Reply == Stores:
		one.Answer = AnswerOther
	case single:
		// On a single server, any value holds the lock.
		one.Answer = AnswerHeld
	case o.Reply == Blind:
		one.Answer = AnswerDenied
	default:
		one.Answer = AnswerOther
	}
}

// setTokens copies a node's tokens into c. Token is the first owner's if the node has that one.
func (c *Copy) setTokens(b *Ballot, first string) {
	for h := range b.holders() {
		switch {
		case !c.HasToken:
			c.Token = h.Token
			c.HasToken = true
			continue
		case c.Tokens == nil:
			c.Tokens = []string{c.Token}
		}
		c.Tokens = append(c.Tokens, h.Token)
		if h.Token == first {
			c.Token = first
		}
	}
}

// fillOwners sets the lock's owners, with masked names, and its library and kind. If the lock is unknown or
// has ended and no node names an owner, it lists the one that was seen last, without votes.
func (c *Case) fillOwners() {
	defer c.maskNames()
	l := c.lock
	v := &c.verdict
	if len(v.Tallies) > 0 {
		l.Owners = c.Room.owners.Take(len(v.Tallies))[:0]
	}
	for n, tokenVotes := range v.Tallies {
		var o Owner
		for _, b := range c.ballots {
			if h, _, ok := b.find(tokenVotes.Token); ok && b.Answers {
				o = ownerOf(h)
				if n == 0 && l.Library == "" {
					l.describe(b.Sample.Reading)
				}
				break
			}
		}
		o.Token = tokenVotes.Token
		o.Expiry = tokenVotes.Expiry
		o.Loss = tokenVotes.Loss
		o.Holds = n < v.Holders
		o.Votes = c.votes(tokenVotes)
		if l.Library == dialect.Unknown && o.Since.After(c.now) {
			o.Since = time.Time{} // a future timestamp is a deadline
		}
		l.Owners = append(l.Owners, o)
	}
	if len(v.Tallies) == 0 {
		c.fillLastOwner()
	} else if l.Library == "" {
		l.describe(c.ballots.anyReading())
	}
}

// fillLastOwner is [Case.fillOwners] for a lock of which no node names an owner.
func (c *Case) fillLastOwner() {
	l := c.lock
	tr := c.track
	v := &c.verdict
	token := tr.lastOwner
	from := tr.lastRead
	if h := tr.holder; v.State == Unknown && h.held && !h.tokenUnknown {
		// The token seen last may be a failed attempt on the remaining nodes, while the unreachable ones
		// have the holder's.
		if read := c.ballots.readingOf(h); read != nil {
			token = h.token
			from = read
		}
	}
	if c.hasHiddenCopy() {
		token, from = c.hiddenOwner()
	}
	unknownOrEnded := v.State == Unknown || v.State == Expired
	if h, ok := from.Holder(token); ok && unknownOrEnded && !c.ballots.anyHolds() {
		o := ownerOf(h)
		for _, b := range c.ballots {
			if end, ok := b.expiryOf(o.Token); ok {
				o.Expiry = evidence.Later(o.Expiry, end)
			}
		}
		l.Owners = []Owner{o}
		l.describe(from)
		l.Expiry = o.Expiry
		if tr.holder == (holder{held: true, token: o.Token}) {
			l.Expiry = tr.expiry
		}
		return
	}

	l.describe(c.ballots.anyReading())
}

// votes returns the names of the nodes that store a token. Most locks are on the same nodes and share one slice.
func (c *Case) votes(tokenVotes Tally) []string {
	if len(tokenVotes.Nodes) == 0 {
		return nil
	}
	isNameOf := func(name string, i int) bool { return name == c.ballots[i].Node.Name }
	if slices.EqualFunc(c.voted, tokenVotes.Nodes, isNameOf) {
		return c.voted
	}
	c.voted = make([]string, len(tokenVotes.Nodes))
	for n, i := range tokenVotes.Nodes {
		c.voted[n] = c.ballots[i].Node.Name
	}
	return c.voted
}

// describe sets the lock's library and kind from a reading.
func (l *Lock) describe(r *evidence.Reading) {
	if r == nil {
		l.Library = dialect.Unknown
		return
	}
	d := r.Recognised()
	l.Library = cmp.Or(d.Library, dialect.Unknown)
	l.Kind = d.Kind
	l.Type = r.Type()
	l.Candidates = d.Candidates
	l.Confidence = d.Confidence
	l.Habits = d.Habits
	l.Shared = r.Shared()
	l.Anonymous = d.Anonymous && r.Content == evidence.Legible
}

func ownerOf(h dialect.Holder) Owner {
	return Owner{
		Token: h.Token, Name: h.Owner, Host: h.Host, PID: h.PID, Thread: h.Thread, Mode: h.Mode,
		Since: h.Since, Until: h.Until, Count: max(1, h.Count),
	}
}

// fillCompanions sets the waiters and the fencing token, which come from the companion keys.
func (c *Case) fillCompanions() {
	l := c.lock
	counters := make([]int64, 0, fewNodes)
	for _, b := range c.ballots {
		s := &b.Sample
		if !b.Answers || !b.present() || s.Beside == nil {
			continue
		}
		x := s.Beside.Extra()
		longestQueue := !l.Waiters.Known || x.Waiting > l.Waiters.Value || len(x.Waiters) > len(l.WaiterList)
		if x.WaitingKnown && x.Waiting >= 0 && longestQueue {
			l.Waiters = evidence.Known(max(l.Waiters.Value, x.Waiting))
			l.WaiterList = x.Waiters
			l.WaitersAreProcesses = x.WaitingProcesses
		}
		storesHolder := len(c.verdict.Tallies) == 0 || b.stores(c.verdict.Tallies[0].Token)
		if storesHolder && x.FenceKnown {
			counters = append(counters, x.Fence)
		}
	}
	// A client that cannot reach a quorum leaves the queue and keeps trying.
	if l.Waiters.Value == 0 && l.Votes.Of-l.Votes.Unreachable < c.Quorum {
		l.Waiters = evidence.Maybe[int]{}
	}
	if len(counters) > 0 {
		l.Fence = holdersFence(counters)
	}
}

// fillHistory sets what comes from earlier polls: the full TTL, renewals, age, idle time and events.
func (c *Case) fillHistory() {
	l := c.lock
	tr := c.track
	v := &c.verdict
	c.forgetReportedRenewal()
	tracksFirstOwner := len(l.Owners) == 0 || l.Owners[0].Token == tr.tracked.token || tr.tracked.nonToken && v.Strange
	if tr.tracked != (holder{}) && l.State != Expired && tracksFirstOwner {
		l.FullTTL = tr.fullTTL
		l.Renewals = int(tr.renewals)
		l.LastRenewal = tr.lastRenewal.Time()
		l.RenewalPeriod = tr.renewalTimer.period()
	}

	firstOwnerIsHolder := tr.holder.held && len(l.Owners) > 0 && l.Owners[0].Token == tr.holder.token
	l.hadQuorum = l.State == Unknown && firstOwnerIsHolder
	// If no reachable node has the token, the hold may have ended long ago.
	holderStillSeen := v.Agree > 0 && tr.holder.held && tr.holder == tr.tracked
	if l.State == Held || l.State == Unknown && holderStillSeen {
		l.setAge(c.heldSince())
		c.fillProof()
		c.addReportedAge()
		l.start.isRecalled = c.recallsStart()
	}

	if used := c.lastUse(); !used.IsZero() {
		if c.readsKeptIdleTimes() {
			l.keptAccess = evidence.MomentOf(used)
		}
		if tr.usedBefore != 0 && tr.renewals == 0 && evidence.MomentOf(used) <= tr.firstSeen() {
			l.discountedAccess = evidence.MomentOf(used)
			used = tr.usedBefore.Time() // the last access was dlock's own read
		}
		if l.LastRenewal.After(used) { // the idle time is not read again at each renewal
			used = l.LastRenewal
		}
		l.Idle = evidence.Known(max(0, c.now.Sub(used)))
		l.usedAt = evidence.MomentOf(used)
		l.idleIgnoresReads = slices.ContainsFunc(c.ballots, (*Ballot).idleIgnoresReads)
		c.fillDoubtfulIdle(used)
	}

	if story := c.locks.of(l.ID.Key); story != nil {
		l.History = story.ring.view()
		if stats := story.stats; stats != (Stats{}) {
			l.Stats = &stats
		}
	}
}

// holdersFence picks the holder's fencing token from the counters of the nodes that have
// its entry. A quorum stored that token, but a node that the holder regained has the larger
// number of a waiter's attempt. So the most frequent counter wins, and of those the smallest.
func holdersFence(counters []int64) (fence evidence.Maybe[int64]) {
	most := 0
	for _, counter := range counters {
		n := countFunc(counters, func(other int64) bool { return other == counter })
		if n > most || n == most && counter < fence.Value {
			most = n
			fence = evidence.Known(counter)
		}
	}
	return fence
}

// ClockOffset is the largest [NodeStatus.ClockOffset] among the Redis nodes that store the lock, in whole seconds.
// Recordings omit it.
func (l *Lock) ClockOffset() evidence.Maybe[time.Duration] {
	if !l.hasClockOffset {
		return evidence.Maybe[time.Duration]{}
	}
	return evidence.Known(time.Duration(l.clockOffset) * time.Second)
}

func (c *Case) fillClockOffset() {
	l := c.lock
	for _, b := range c.ballots {
		offset := b.Node.ClockOffset
		if !b.Answers || !b.present() || !offset.Known {
			continue
		}
		seconds := int32(min(max(offset.Value/time.Second, math.MinInt32), math.MaxInt32))
		if !l.hasClockOffset || seconds > l.clockOffset {
			l.clockOffset = seconds
		}
		l.hasClockOffset = true
	}
}
