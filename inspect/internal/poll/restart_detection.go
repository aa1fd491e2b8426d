package poll

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// detectRestart notices by the run ID that a member has restarted, or that its address now leads to a replica.
// A server that is replaced between two polls is never seen to be down, but can lose as much. The table still
// has its samples from before that.
func (in *inspection) detectRestart(m *member, now time.Time) {
	f := &m.facts
	name := m.status.Name
	silent := m.failures > 0
	known := m.run.RunID != ""
	same := m.run.RunID == f.RunID || f.IsSiblingOf(&m.run)
	switch {
	case m.moved != "": // replace has begun the comparison
	case silent:
		m.survival = survival{resumed: m.launched, before: m.run}
	case known && !same && f.RunID != "":
		m.survival = survival{resumed: f.Replaced, before: m.run}
	}
	if f.RunID == "" {
		return
	}
	if known && !same && !f.FailedOver {
		m.lost = evidence.Known(in.longestOn(m, now))
		m.restart = in.restartOf(m, now)
	}

	switch {
	case !known && f.Uptime.Known:
		in.history.Away(name, f.Started()) // ages from earlier runs of dlock may predate it
	case !known, same && !silent:
	case same:
		in.history.RanOn(name)
	case f.FailedOver && silent:
		m.moved = m.status.Addr // become reports it
	case f.FailedOver:
		in.history.Away(name, f.Replaced.Add(-time.Nanosecond)) // samples from Replaced on are the new primary's
		in.history.Add(judge.NodeReplaced(name, judge.Failover{From: m.status.Addr, To: m.status.Addr}, now))
		in.compareAfterFailover(m)
	case !silent:
		in.history.Away(name, f.Replaced)
		in.history.Add(judge.NodeBack(name, "went down between refreshes, reachable again", true, now))
	case f.Uptime.Known:
		in.history.Away(name, f.Started()) // clients may have reached it long before dlock did
	}
	m.run = *f
}

// compareAfterFailover has a Watch read its keys on a member's new primary before its next snapshot, which reports the
// locks that have survived. The poll that found the failover may have skipped keys, or read them on the old primary.
func (in *inspection) compareAfterFailover(m *member) {
	if in.purpose != forWatch {
		return
	}
	m.failedOver = m.facts.Replaced
	if len(in.known) > maxKeysEachPoll { // the rotation reaches the others within its budget
		in.onScreen(in.mark)
		return
	}
	for _, k := range in.known {
		in.mark(k)
	}
}

// isOfOldPrimary reports whether a sample predates a failover without an outage. A permission error stays valid.
func (m *member) isOfOldPrimary(one evidence.Sample) bool {
	return one.Presence != evidence.Forbidden && one.Sent().Before(m.failedOver)
}
