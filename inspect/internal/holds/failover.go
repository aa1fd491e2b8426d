package holds

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/timeorder"
)

// During a failover, releases and renewals fail or reach the old primary. A hold of that time may then expire
// although its client has done everything right. This applies to all shards of a Cluster, which by default
// rejects every key while one shard has no primary.

// outage is the time from when the old primary was found gone until the new one first replied.
type outage struct {
	from, to time.Time
	// oldStayedUp says that the old primary may have kept serving its clients.
	oldStayedUp bool
}

func (o outage) overlaps(from, to time.Time) bool { return from.Before(o.to) && to.After(o.from) }

// FailoverEffect is what a failover may have done to a hold.
type FailoverEffect uint8

// The effects. Only CutOff excuses an expiry.
const (
	NoFailover FailoverEffect = iota
	// CutOff says that its release or renewal may have failed in a failover that dlock saw.
	CutOff
	// PossiblyCutOff says that it began before the run, on a server that was promoted at an unknown time.
	PossiblyCutOff
	// RenewedOnOldPrimary says that its renewals may have succeeded there, so that its holder kept working.
	RenewedOnOldPrimary
)

const (
	maxFailovers = 16
	// discoveryTime is how long a scan or a trace may take to find a hold that was there when the run began. Its start
	// and its TTL are then known only from that time on.
	discoveryTime = time.Minute
)

// AddFailover adds the outage of a failover to the log.
func (l *Log) AddFailover(from, to time.Time, oldStayedUp bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	latest := l.failovers[max(0, len(l.failovers)+1-maxFailovers):]
	l.failovers = append(latest, outage{from.Add(-PollDelay), to.Add(PollDelay), oldStayedUp})
}

// RecordPromotion takes the first reply of a primary that was a replica at some time before.
func (l *Log) RecordPromotion(by time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.promotedBy = timeorder.EarlierKnown(l.promotedBy, by)
}

// MarkRenewed takes a polled renewal of a running hold, which the log gets only at its end.
func (l *Log) MarkRenewed(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.find(key)
	if k != nil {
		k.renewed = true
	}
}

// clientsRenew reports whether any hold of a key was seen to be renewed.
func (l *Log) clientsRenew(key string) bool {
	k := l.find(key)
	return k != nil && (k.renewed || slices.ContainsFunc(k.records, func(r *Record) bool { return r.hold().Renewed }))
}

// FailedOver reports whether a failover was in progress at some time between two others.
func (l *Log) FailedOver(from, to time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failedOver(from, to)
}

func (l *Log) failedOver(from, to time.Time) bool {
	return slices.ContainsFunc(l.failovers, func(o outage) bool { return o.overlaps(from, to) })
}

// FailoverOfExpiry decides [Hold.Failover] for an observation that may not be in the log.
func (l *Log) FailoverOfExpiry(key string, h Hold) FailoverEffect {
	history := l.History(key)
	i := Match(history, h)
	if i >= 0 && history[i].Ending == Expired { // another source may have seen its renewals or its late release
		h = history[i]
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failoverOfExpiry(key, &h)
}

// failoverOfExpiry goes by the hold's last TTL, since a renewal on the new primary shows that its client has recovered.
func (l *Log) failoverOfExpiry(key string, h *Hold) FailoverEffect {
	if h.Ending != Expired || len(l.failovers) == 0 && l.promotedBy.IsZero() {
		return NoFailover
	}
	ttlSet := h.End.Add(-h.TTL)
	if !h.Renewed {
		ttlSet = timeorder.EarlierKnown(ttlSet, h.Start)
		g := l.table.latest(key)
		if !h.StartSeen && g != nil { // it may have been found only on the new primary
			ttlSet = timeorder.EarlierKnown(ttlSet, h.End.Add(-g.TTL))
		}
	}
	during := l.failoverDuring(ttlSet, h.End, h.Renewed || l.clientsRenew(key))
	return cmp.Or(during, l.failoverBeforeRun(h, ttlSet.Add(-discoveryTime)))
}

// FailoverOfRunning is the effect on a hold that has not ended. The group may be nil.
func (l *Log) FailoverOfRunning(g *Group, r *Running, v *Verdict, now time.Time) FailoverEffect {
	if v.Renewing() {
		return NoFailover
	}
	ttlSet := slices.MaxFunc([]time.Time{r.NotBefore, r.Renewals.Last, v.Since}, time.Time.Compare)
	if r.StartSeen {
		ttlSet = timeorder.Later(ttlSet, r.Start)
	}
	// A failover does not explain a hold that was overdue before it.
	releaseDue := now
	if g.HasHistory() {
		releaseDue = cmp.Or(v.Since, r.Start, now).Add(limit(g, now))
	}
	h := r.Hold
	h.New = !r.NotBefore.IsZero()

	l.mu.Lock()
	defer l.mu.Unlock()
	return cmp.Or(l.failoverDuring(ttlSet, releaseDue, h.Renewed), l.failoverBeforeRun(&h, ttlSet))
}

// failoverDuring takes the time in which a hold's client should have renewed or released it.
func (l *Log) failoverDuring(from, to time.Time, renews bool) FailoverEffect {
	hadTwoPrimaries := slices.ContainsFunc(l.failovers, func(o outage) bool { return o.oldStayedUp && o.overlaps(from, to) })
	switch {
	case renews && hadTwoPrimaries:
		return RenewedOnOldPrimary
	case l.failedOver(from, to):
		return CutOff
	}
	return NoFailover
}

// failoverBeforeRun takes the earliest time at which a hold may have got its TTL.
func (l *Log) failoverBeforeRun(h *Hold, ttlSet time.Time) FailoverEffect {
	clientWasSeen := h.StartSeen || h.New || h.Renewed || !h.LateRelease.IsZero()
	if !clientWasSeen && ttlSet.Before(l.promotedBy) {
		return PossiblyCutOff
	}
	return NoFailover
}
