package judge

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// Before Redis 7.2, a script that stores a short string may reuse the object of an earlier script's argument, with its
// idle time. A hold that began a moment ago then looks old. This file keeps such an idle time out of HeldSince and
// of the alarms. It remains a probable minimum, and can make the lock a suspect.

const (
	// maxReusedBytes is the longest value that fits into a cached argument.
	maxReusedBytes = 76
	// wholeMinuteSlack allows for the rounding of an idle time. It lets 5% of the false ones pass.
	wholeMinuteSlack = 1500 * time.Millisecond
)

// ReusesScriptArguments is [NodeStatus.ReusesArguments] for a server.
func ReusesScriptArguments(f *evidence.Facts) bool {
	return f.CachedScripts.Value > 0 && olderThan(f.Version, 7, 2)
}

// mayInheritIdleTime reports whether a copy's last access, according to an idle time, may predate its hold. Most TTLs
// are whole minutes, so an access that long before the expiry is taken for the acquisition or a renewal.
func (b *Ballot) mayInheritIdleTime(access time.Time) bool {
	s := &b.Sample
	if !b.Node.ReusesArguments || !b.Answers || !b.present() || s.Never {
		return false
	}
	isShortString := s.Reading.Usable() && s.Reading.Type() == "string" && len(s.Reading.Entry().Value) <= maxReusedBytes
	ttl := s.Expiry().At.Sub(access)
	return isShortString && (ttl-ttl.Round(time.Minute)).Abs() > wholeMinuteSlack
}

// fillDoubtfulIdle follows the lock's HeldSince. access is the time from which its Idle counts.
func (c *Case) fillDoubtfulIdle(access time.Time) {
	l := c.lock
	tr := c.track
	if l.State != Held || l.startSeen() || tr.reset || tr.start[pollWithout] != 0 || tr.tracked.tokenUnknown {
		return
	}
	since := access.Add(time.Second) // an idle time may be a second too long
	known := c.now
	if !l.HeldSince.IsZero() && !l.ageAssumed() {
		known = l.HeldSince
	}
	isDoubtful := func(b *Ballot) bool { return b.mayInheritIdleTime(access) }
	if known.Sub(since) > evidence.IdleGrain && slices.ContainsFunc(c.ballots, isDoubtful) {
		l.start.doubtfulIdle = evidence.MomentOf(since)
	}
}

// verdictByIdleTime is the verdict on the hold if its doubtful idle time is true. It is zero without one.
func (l *Lock) verdictByIdleTime(g *Group, now time.Time) holds.Verdict {
	if l.start.doubtfulIdle == 0 {
		return holds.Verdict{}
	}
	trusting := *l
	trusting.start.doubtfulIdle = 0
	trusting.setAge(bound{l.start.doubtfulIdle, idleTime}, true)
	return holds.Judge(g, trusting.running(l.Demand(), now), now)
}

// MayBeOverdue reports whether the hold is overdue by an idle time that may be inherited, and so raises no alarm.
func (l *Lock) MayBeOverdue() bool { return l.isOverdueByIdleTime && !l.Muted }
