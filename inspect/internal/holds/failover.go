package holds

import (
	"slices"
	"time"
)

// During a failover, releases and renewals fail or reach the old primary. A hold of that time may then expire
// although its client has done everything right. This applies to all shards of a Cluster, which by default
// rejects every key while one shard has no primary.

// outage is the time from when the old primary was found gone until the new one first replied.
type outage struct{ from, to time.Time }

const maxFailovers = 16

// NoteFailover adds the outage of a failover to the log.
func NoteFailover(l *Log, from, to time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	latest := l.failovers[max(0, len(l.failovers)+1-maxFailovers):]
	l.failovers = append(latest, outage{from.Add(-PollDelay), to.Add(PollDelay)})
}

// FailedOver reports whether a failover was in progress at some time between two others.
func FailedOver(l *Log, from, to time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.failedOver(from, to)
}

func (l *Log) failedOver(from, to time.Time) bool {
	return slices.ContainsFunc(l.failovers, func(o outage) bool { return from.Before(o.to) && to.After(o.from) })
}

// SpansFailover decides [Hold.SpansFailover] for an observation that may not be in the log.
func SpansFailover(l *Log, key string, h Hold) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.spansFailover(key, &h)
}

// spansFailover goes by the hold's last TTL, since a renewal on the new primary shows that its client has recovered.
func (l *Log) spansFailover(key string, h *Hold) bool {
	if len(l.failovers) == 0 || h.Ending != Expired {
		return false
	}
	ttlSet := h.End.Add(-h.TTL)
	if h.Renewed {
		return l.failedOver(ttlSet, h.End)
	}
	ttlSet = earlierKnown(ttlSet, h.Start)
	g := l.table.latest(key)
	if !h.StartSeen && g != nil { // it may have been found only on the new primary
		ttlSet = earlierKnown(ttlSet, h.End.Add(-g.TTL))
	}
	return l.failedOver(ttlSet, h.End)
}
