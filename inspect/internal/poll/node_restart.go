package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// detectRestart notices by the run ID that a member has restarted, or that its address now leads to a former replica. A
// server that is replaced between two polls is never seen to be down, but can lose locks all the same. It must be
// called before the reply's samples are stored, because it looks at the locks that the server had earlier.
func (in *inspection) detectRestart(m *member, now time.Time) {
	f := &m.facts
	name := m.status.Name
	wasDown := m.failures > 0
	known := m.run.RunID != ""
	same := m.run.RunID == f.RunID || f.IsSiblingOf(&m.run)
	switch {
	case m.moved != "": // a failover, for which [member.replace] has already set m.survival
	case wasDown:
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
		// Treat the server's start as an outage, since lock ages that an earlier run of dlock has saved may be from
		// before the start.
		in.history.Away(name, f.Started())
	case !known, same && !wasDown:
	case same:
		in.history.RanOn(name)
	case f.FailedOver && wasDown:
		m.moved = m.status.Addr // makes setState add the event for the failover
	case f.FailedOver:
		// Date the outage just before f.Replaced, since samples taken at f.Replaced already come from the new primary.
		in.history.Away(name, f.Replaced.Add(-time.Nanosecond))
		in.history.Add(judge.NodeReplaced(name, judge.Failover{From: m.status.Addr, To: m.status.Addr}, now))
		in.compareAfterFailover(m)
	case !wasDown:
		in.history.Away(name, f.Replaced)
		in.history.Add(judge.NodeBack(name, "went down between refreshes, reachable again", true, now))
	case f.Uptime.Known:
		// Date the outage by the server's start, since clients may have used the server long before dlock reconnected.
		in.history.Away(name, f.Started())
	}
	m.run = *f
}

// compareAfterFailover makes a Watch reread its keys on a member's new primary, so that the next snapshot reports
// which locks have survived. The poll that found the failover may have skipped keys, or read them on the old primary.
func (in *inspection) compareAfterFailover(m *member) {
	if in.purpose != forWatch {
		return
	}
	m.failedOver = m.facts.Replaced
	if in.scheduler.exceedsOnePoll() { // too many: mark only the visible keys; the rotation reads the rest
		in.onScreen(in.mark)
		return
	}
	for _, k := range in.known {
		in.mark(k)
	}
}

// isOfOldPrimary reports whether a sample was read before a failover in which the member's address never stopped
// replying. It is false for a read that was denied, since permissions are assumed to be unchanged.
func (m *member) isOfOldPrimary(one evidence.Sample) bool {
	return one.Presence != evidence.Forbidden && one.Sent().Before(m.failedOver)
}

const (
	maxEarlierLocks = 256
	// steadyHold is the age from which a lock counts as steady: it is unlikely that its holder released it in the
	// moment before a restart, so its absence afterwards suggests that the server has lost it.
	steadyHold = time.Minute
)

// restart determines whether a restarted server has kept its locks, whatever its persistence settings say.
// A missing lock alone proves nothing: its holder may have released it between the last poll and the
// restart.
type restart struct {
	at      time.Time             // when the restart was noticed
	aofSize evidence.Maybe[int64] // the size of the append-only file before the restart
	open    []earlierLock         // the locks not yet known to have survived or vanished

	// Of the locks from before the restart, at least one has survived (kept), at least one is gone (missing), and at
	// least one that is gone had been held for steadyHold or longer (steadyMissing).
	kept, missing, steadyMissing bool
	proven                       bool // the server has lost locks
}

// earlierLock is a lock that the server had before the restart.
type earlierLock struct {
	key    *knownKey
	voter  int
	before evidence.Sample
	steady bool // it had been held for at least steadyHold
}

func (w earlierLock) unexpiredAt(at time.Time) bool {
	return w.before.Never || w.before.Expiry().At.After(at)
}

func (w earlierLock) storedIn(one evidence.Sample) bool {
	return one.Presence == evidence.Present && one.Reading.Equal(w.before.Reading)
}

// restartOf begins to track a member's restart. It notes up to maxEarlierLocks unexpired locks that the member had
// before, to see later whether they have survived. It must run before any reply of the restarted server is stored.
func (t *table) restartOf(m *member, now time.Time) restart {
	r := restart{at: now, aofSize: m.run.AOFSize}
	for _, k := range t.known {
		voter := t.place(m, k.key)
		one, ok := k.sample(voter)
		if !ok || one.Presence != evidence.Present {
			continue
		}
		if k.lock == nil || k.lock.Companion != nil {
			continue
		}
		since := k.lock.HeldSince
		steady := !since.IsZero() && one.Received().Sub(since) >= steadyHold
		w := earlierLock{key: k, voter: voter, before: one, steady: steady}
		if w.unexpiredAt(now) {
			r.open = append(r.open, w)
		}
		if len(r.open) == maxEarlierLocks {
			break
		}
	}
	return r
}

// lostLocks reports whether the replies so far prove that the server has lost locks.
func (r *restart) lostLocks(f *evidence.Facts) bool {
	if len(r.open) == 0 || f.Loading {
		return r.proven
	}
	r.open = slices.DeleteFunc(r.open, r.settle)
	noneSurvived := len(r.open) == 0 && r.missing && !r.kept
	if noneSurvived && !r.proven {
		r.proven = r.steadyMissing
		if r.aofSize.Known && f.AOFSize.Known {
			r.proven = f.AOFSize.Value <= r.aofSize.Value // had clients released the locks, the file would have grown
		}
	}
	return r.proven
}

// settle records whether an earlier lock survived the restart, and returns false while that is unknown.
func (r *restart) settle(w earlierLock) bool {
	after, ok := w.key.sample(w.voter)
	switch {
	case !ok || !after.Received().After(w.before.Received()):
		return w.key.dropped
	case w.storedIn(after):
		r.kept = true
		return true
	case after.Presence == evidence.Forbidden || !w.unexpiredAt(after.Received().Add(time.Second)):
		return true
	}

	awaited := false
	for _, other := range w.key.samples {
		if other.Asked == nil || !w.storedIn(other) {
			continue
		}
		if other.Asked.Sent.After(r.at) {
			r.proven = true // another node still has it, so it was not released
			return true
		}
		awaited = true
	}
	if awaited && !w.key.dropped {
		return false
	}
	r.missing = true
	r.steadyMissing = r.steadyMissing || w.steady
	return true
}

// longestOn is the longest remaining TTL of a member's locks, by its last samples.
func (t *table) longestOn(m *member, now time.Time) time.Duration {
	var longest time.Duration
	for _, k := range t.known {
		at := t.place(m, k.key)
		if at < 0 || k.lock == nil || k.lock.Companion != nil {
			continue
		}
		one, ok := k.sample(at)
		switch {
		case !ok || one.Presence != evidence.Present:
		case one.Never, k.lock.SeemsRecord():
			longest = max(longest, judge.RestartShown)
		default:
			longest = max(longest, one.Expiry().At.Sub(now))
		}
	}
	return longest
}
