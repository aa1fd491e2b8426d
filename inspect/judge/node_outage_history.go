package judge

import (
	"cmp"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/timeorder"
)

// nodeHistory has the outages, evictions and flushes in which one node may have lost locks, and the gaps in which it
// gave no reply. A zero time means never.
type nodeHistory struct {
	// lastOutage is when the node last became unreachable or was found restarted. downSince is zero unless that lasts.
	lastOutage, downSince time.Time
	// started is its earliest possible start, if it has restarted during an outage.
	started time.Time
	// kept is the time up to which it is known to have kept all writes through its last outage.
	kept time.Time
	// failover is nil unless it has returned with another primary.
	failover *Failover
	// report is that of its last failover, while that is shown.
	report *failoverReport

	// replied is when it last replied, and gapEnded when its last gap ended.
	replied, gapEnded time.Time

	// evicted is its last period of evictions. One that may predate the watch has no start.
	evicted          period
	hasEvictionCount bool
	flushed          flush
	// noExpiry is the last period in which it expired no key.
	noExpiry evidence.Maybe[period]

	// boot is when its process started.
	boot evidence.Maybe[time.Time]
	// startedEmpty says that none of its keys is older than boot.
	startedEmpty bool
	// rejectsLocks says that it rejects writes, or may. factsAt is when its facts were last read.
	rejectsLocks bool
	factsAt      time.Time
	// replacedData is the latest time at which it may have been flushed or have failed over.
	replacedData time.Time
	// marker is that of dlock's own clients. awaitsAdmission says that only one of those can end its quarantine.
	marker          evidence.Marker
	awaitsAdmission bool
}

type period struct{ from, to time.Time }

// flush is the period in which a node was flushed.
type flush struct {
	period
	stepBefore time.Time // the last step before the poll that noticed it
}

// nodeHistories has the history of each node, by its name.
type nodeHistories map[string]*nodeHistory

// of returns a node's history, which it creates if necessary.
func (all nodeHistories) of(node string) *nodeHistory {
	h := all[node]
	if h == nil {
		h = new(nodeHistory)
		all[node] = h
	}
	return h
}

// past returns the history of a ballot's node.
func (c *Case) past(b *Ballot) *nodeHistory { return c.nodes.of(b.Node.Name) }

func (h *nodeHistory) recordOutage(at time.Time) {
	if at.After(h.lastOutage) {
		h.lastOutage = at
	}
}

func (h *nodeHistory) clearOutage() { h.lastOutage = time.Time{} }

func (h *nodeHistory) markDown(at time.Time) {
	h.recordOutage(at)
	h.downSince = cmp.Or(h.downSince, at)
	h.started = time.Time{}
	h.failover = nil
}

// markUp takes nil if the node has the same primary as before.
func (h *nodeHistory) markUp(failover *Failover) {
	h.downSince = time.Time{}
	h.failover = failover
}

func (h *nodeHistory) markRestarted() { h.started = h.lastOutage }

func (h *nodeHistory) recordEviction(at time.Time) {
	h.hasEvictionCount = true
	if at.Sub(h.evicted.to) > routineEviction {
		h.evicted.from = at
	}
	if at.After(h.evicted.to) {
		h.evicted.to = at
	}
}

// readServer takes the facts that say whether the node may have lost a copy, and whether it votes.
func (h *nodeHistory) readServer(f *evidence.Facts) {
	boot := f.At.Add(-f.Uptime.Value)
	// An uptime has whole seconds, so each read gives a slightly different start.
	if !h.boot.Known || !f.Uptime.Known || boot.Sub(h.boot.Value).Abs() > startedTogether {
		h.boot = evidence.Maybe[time.Time]{Value: boot, Known: f.Uptime.Known}
	}
	h.startedEmpty = f.Forgets() || f.LoadedNoKeys && !f.AOF.Value
	h.factsAt = f.At
	h.marker = f.Marker
	h.awaitsAdmission = (&ServerFacts{Facts: *f}).unadmitted()

	// A server does not date its flushes and its promotion, so those from before the first read may be recent.
	isFirstRead := !h.hasEvictionCount
	if isFirstRead && (f.Promoted || f.Flushes.Value != evidence.Flushes{}) {
		h.replacedData = f.At
	}
	h.replacedData = timeorder.Later(h.replacedData, f.FlushedBy)
}

// updateCounts takes the counts of evicted and expired keys, and the last flush.
func (h *nodeHistory) updateCounts(f *evidence.Facts, stepBefore time.Time) {
	if !h.hasEvictionCount && f.Evicted.Value > 0 {
		h.evicted = period{to: f.At.Add(-time.Second)} // at some time before the first read
	}
	h.recordEviction(f.EvictedAt)
	if !f.FlushedBy.Equal(h.flushed.to) {
		h.flushed = flush{period: period{f.FlushedAfter, f.FlushedBy}, stepBefore: stepBefore}
	}
	// A replica does not count the keys that its primary expires.
	countsExpiries := f.Expired.Known && f.Role != "replica"
	h.noExpiry = evidence.Maybe[period]{Value: period{f.ExpiredAt, f.At}, Known: countsExpiries}
}

// recordReply reports whether the reply ends a gap.
func (h *nodeHistory) recordReply(firstAsked, at time.Time, interval time.Duration) (endsGap bool) {
	endsGap = at.Sub(cmp.Or(h.replied, firstAsked)) > shortestGap(interval)
	h.replied = at
	if endsGap {
		h.gapEnded = at
	}
	return endsGap
}

func (h *nodeHistory) isInGap(now time.Time, interval time.Duration) bool {
	if h.replied.IsZero() {
		return false
	}
	return h.replied.Equal(h.gapEnded) || now.Sub(h.replied) > shortestGap(interval)
}

func (h *nodeHistory) wasAwaySince(t time.Time) bool { return h.lastOutage.After(t) }

func (h *nodeHistory) hasEvictedSince(t time.Time) bool { return h.evicted.to.After(t) }

// wasFlushedSince is false if an outage has followed the flush, and so is the later cause of a loss.
func (h *nodeHistory) wasFlushedSince(t time.Time) bool {
	return h.flushed.to.After(t) && h.flushed.to.After(h.lastOutage)
}

func (h *nodeHistory) restartedBefore(t time.Time) bool {
	return !h.started.IsZero() && h.started.Before(t)
}

// mayHaveLostWrite reports whether an outage has followed a write, which the node is not known to have kept.
func (h *nodeHistory) mayHaveLostWrite(at time.Time) bool {
	return h.wasAwaySince(at) && h.kept.Before(at)
}

// expiredNoKey reports whether the node is known to have expired no key in a period.
func (h *nodeHistory) expiredNoKey(in period) bool {
	quiet := h.noExpiry.Value
	return h.noExpiry.Known && quiet.from.Before(in.from) && !quiet.to.Before(in.to)
}
