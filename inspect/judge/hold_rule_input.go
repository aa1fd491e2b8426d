package judge

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/timeorder"
)

// This file is the only one that turns the fields of a Lock into the facts of package holds.

// observed is the evidence about a hold that recordings omit, since they have the findings that follow from it.
type observed struct {
	traced holds.Hold
	waits  holds.Contention
	// At these times the hold had not begun, according to polling and to a trace.
	notBefore, tracedStart time.Time
	// seenSince is the observed lower bound of an age that is assumed.
	seenSince time.Time
}

// Demand returns the evidence that clients want the lock. [Lock.Assess] adds their hosts.
func (l *Lock) Demand() holds.Demand {
	d := holds.Demand{
		Waiters: max(0, l.Waiters.Value), Queued: l.Waiters.Value > 0 && !l.WaitersAreTraced(), Since: l.WaitingSince(),
		Polled: l.LikelyAwaited(), Refused: l.Refused, AtOnce: l.RefusedAtOnce, Recent: l.hasKeptWaiters(),
	}
	if o := l.observed; o != nil {
		d.FirstRefused = o.traced.Refused.First
		d.LastRefused = o.traced.Refused.Last
	}
	if l.TraceResult != nil && !l.Waiters.Known {
		for _, w := range l.TraceResult.Waiters {
			d.LikelyWaiters += w.Count
		}
	}
	switch {
	case l.Waiters.Known, l.TraceResult != nil, l.Refused > 0:
		d.Sight = holds.SightAll
	case l.Idle.Known && !l.idleIgnoresReads, d.Polled:
		d.Sight = holds.SightIdleTime
	}
	return d
}

func (l *Lock) waitingHosts() int {
	var hosts []string
	if l.TraceResult != nil {
		for _, w := range l.TraceResult.Waiters {
			hosts = append(hosts, w.Host())
		}
	}
	if l.Traced != nil { // it also has the clients that try only every few seconds
		for _, w := range l.Traced.Waits {
			hosts = append(hosts, TracedClient{Addr: w.Addr}.Host())
		}
	}
	slices.Sort(hosts)
	return len(slices.Compact(hosts))
}

// RefusedAttempts counts the attempts that have failed during the present hold, by all the evidence.
func (l *Lock) RefusedAttempts() int { return max(l.Refused, l.failedInOneHold()) }

// failedInOneHold counts the failed attempts of a trace that has seen no acquisition. The record of holds lacks those
// from before the key was first read, and all attempts on a possible lock.
func (l *Lock) failedInOneHold() int {
	if l.TraceResult == nil || l.TraceResult.Acquisitions > 0 || l.State != Held {
		return 0
	}
	return l.TraceResult.FailedAttempts
}

// Age returns what is known of the start of the lock's present hold.
func (l *Lock) Age(now time.Time) holds.Age {
	if l.startSeen() || l.start.isRecalled && l.HeldIsMinimum && !l.HeldSince.IsZero() {
		return holds.Age{Earliest: l.HeldSince, Latest: l.HeldSince}
	}
	a := holds.Age{Earliest: l.tokenMade(now), Estimated: l.EstimatedSince}
	if a.Estimated.IsZero() && l.start.doubtfulIdle != 0 {
		a.Estimated = l.start.doubtfulIdle.Time()
		a.IsFromIdleTime = true
	}
	if now.Sub(l.HeldSince) >= time.Second && !l.ageAssumed() { // a shorter lower bound says nothing
		a.Latest = l.HeldSince
	}
	return a
}

// earliestStart is the best upper bound of the age, also from evidence that recordings omit. It is zero
// if there is none.
func (l *Lock) earliestStart(now time.Time) time.Time {
	bounds := []time.Time{l.Age(now).Earliest}
	if o := l.observed; o != nil {
		bounds = append(bounds, o.notBefore, o.tracedStart)
	}
	return slices.MaxFunc(bounds, time.Time.Compare)
}

func (l *Lock) startSeen() bool { return !l.HeldSince.IsZero() && !l.HeldIsMinimum && !l.ageAssumed() }

// ageAssumed reports whether HeldSince follows only from the library's default TTL.
func (l *Lock) ageAssumed() bool { return !l.HeldSince.IsZero() && l.ageSource() == defaultTTL }

// tokenMade is when the holder's value was made, if that bounds the age of the hold. Otherwise it is zero.
func (l *Lock) tokenMade(now time.Time) time.Time {
	o, _ := l.Holder()
	if o.Since.IsZero() || l.State != Held && l.HeldSince.IsZero() {
		return time.Time{}
	}
	switch _, made := dialect.ValueMade(l.Library, o.Token); {
	case !made:
	case o.Since.After(now), !l.HeldSince.IsZero() && l.HeldSince.Before(o.Since):
		// The client's clock is ahead.
	case l.Has(Stuck):
		// The flag rests on the lower bound.
	case !l.Expiry.Never && now.Sub(o.Since) > dialect.LeaseMost:
		// Under a TTL so old a value is more often the ID of a record than a token.
	default:
		return o.Since
	}
	return time.Time{}
}

func (l *Lock) isOwn() bool { return l.Library == dialect.Dlock }

// renewals returns the evidence of renewals, without Constant, which only the rules need.
func (l *Lock) renewals(now time.Time) holds.Renewals {
	r := holds.Renewals{
		Last:          l.LastRenewal,
		Period:        l.RenewalPeriod,
		Quiet:         l.timeWithoutRenewal(now),
		TTL:           l.FullTTL,
		NoTTL:         l.Expiry.Never,
		LibraryPeriod: l.Habits.Renews,
		Own:           l.isOwn(),
		Late:          l.RenewsLate(),
	}
	if l.Habits.Renews > 0 {
		r.DefaultTTL = dialect.DefaultLife(l.Library, l.ID.Key)
	}
	left, expires := l.Expiry.Remaining(now)
	if !expires {
		r.TTL = 0
	} else if r.Last.IsZero() {
		r.TTL = left + r.Quiet
	}
	return r
}

// longestTTL is the longest TTL seen for the holder.
func (l *Lock) longestTTL(now time.Time) time.Duration {
	left, _ := l.Expiry.Remaining(now)
	return max(l.FullTTL, left)
}

// timeWithoutRenewal is how long the TTL was seen to count down, or the key is known to have been idle.
func (l *Lock) timeWithoutRenewal(now time.Time) time.Duration {
	left, _ := l.Expiry.Remaining(now)
	quiet := l.longestTTL(now) - left
	if !l.Idle.Known {
		return quiet
	}
	access := l.lastAccess(now)
	if l.startSeen() || l.start.doubtfulIdle != 0 { // what precedes the hold may be inherited
		access = timeorder.Later(access, cmp.Or(l.HeldSince, now))
	}
	return max(quiet, now.Sub(access))
}

// lastAccess is the time from which a known Idle counts. That dates from the lock's last classification, which may be
// long before now. Recordings have only the time of its last read.
func (l *Lock) lastAccess(now time.Time) time.Time {
	return cmp.Or(l.usedAt.Time(), cmp.Or(lastRead(l), now).Add(-l.Idle.Value))
}

// running returns all evidence about the present hold.
func (l *Lock) running(d holds.Demand, now time.Time) holds.Running {
	r := holds.Running{
		Hold: holds.Hold{
			Start:     l.HeldSince,
			StartSeen: l.startSeen(),
			TTL:       l.longestTTL(now),
			Expiry:    l.Expiry.At,
			NoTTL:     l.Expiry.Never,
			Renewed:   l.Renewals > 0,
			Enqueued:  l.Habits.Enqueued,
			Lingers:   l.Habits.Lingers,
		},
		TokenMade: l.tokenMade(now), Demand: d, Renewals: l.renewals(now),
		Shared: !l.OnRedis() || len(l.Holders()) != 1, Uncertain: !l.IsCertain(), ByDesign: l.UsuallyExpires(),
		QueuesJobs: l.queuesJobs(), Stated: statedFacts(l.Stated), HasLapsed: l.lapsed,
	}
	r.Renewals.Constant = l.Renewals > 0 && l.hasConstantValue()
	if l.ageAssumed() {
		r.Start = time.Time{}
		r.AssumedStart = l.HeldSince
	}
	if o := l.observed; o != nil {
		r.Start = cmp.Or(r.Start, o.seenSince)
		r.Refused = o.traced.Refused
		r.Connection = o.traced.Connection
		r.NotBefore = o.notBefore
		r.Renewed = r.Renewed || o.traced.Renewed
		if o.waits.Current(now) {
			r.Demand.Waiters = max(d.Waiters, o.waits.Waiters)
		}
	}
	return r
}

func (l *Lock) hasConstantValue() bool {
	for i := range l.Copies {
		c := &l.Copies[i]
		if c.Answer == AnswerHeld && !c.read.LooksRandom(c.Token) {
			return true
		}
	}
	return false
}

// withClient adds what a trace or the lock's store has seen of the client that has a token.
func (l *Lock) withClient(h holds.Liveness, token string) holds.Liveness {
	traced, named := l.TracedHolder(token)
	c := holds.Client{Connected: named && !traced.Closed && !traced.Unchecked, Disconnected: traced.Closed}
	if l.TraceResult != nil {
		c.At = l.TraceResult.At
	}
	if l.observed != nil {
		c.WaitsFor = l.observed.waits.WaitsFor
		c.At = cmp.Or(c.At, l.observed.waits.At)
		c.Disconnected = c.Disconnected || l.observed.traced.Connection == holds.Closed
	}
	// A store reports that the holder's session is in a statement that waits.
	c.Connected = c.Connected || l.hasFinding(evidence.FindingHolderWaits) || l.hasFinding(evidence.FindingSyncStandby)
	h = h.With(c)
	h.RenewedByWaiters = l.isRenewedByWaiters()
	h.Idle = slices.ContainsFunc(l.Findings, func(f Finding) bool {
		return evidence.KindOf(f.ID).Is(evidence.IdleHolder)
	})
	listing := l.listing()
	h.Idle = h.Idle || listing != nil && listing.Idle
	h.Active = listing != nil && listing.Active && !h.Idle
	return h
}

// splitHolders has the evidence about each copy of a split lock, since [Lock.Renewals] counts only those of a quorum.
func (l *Lock) splitHolders(now time.Time) (all []holds.Liveness) {
	for i := range l.Copies {
		c := &l.Copies[i]
		if !c.HasToken || l.IsWaiterToken(c.Token) {
			continue
		}
		r := holds.Renewals{NoTTL: c.Expiry.Never, LibraryPeriod: l.Habits.Renews, Late: l.RenewsLate()}
		if c.Change == Renewed {
			r.Last = c.ChangedAt
			r.Period = c.renewalPeriod
			r.TTL = c.Expiry.At.Sub(c.ChangedAt)
		}
		all = append(all, l.withClient(r.Liveness(now), c.Token))
	}
	return all
}

// freesQuorumSoon reports whether a quorum of nodes will be free so soon that the lock needs no operator.
func (l *Lock) freesQuorumSoon(now time.Time) bool {
	free := countFunc(l.Copies, func(c Copy) bool {
		left, expires := c.Expiry.Remaining(now)
		isStored := c.Answer == AnswerHeld || c.Answer == AnswerOther
		expiresSoon := isStored && expires && left < holds.ExpiresSoon
		return c.Answer == AnswerFree || expiresSoon
	})
	return free >= l.Votes.Need
}
