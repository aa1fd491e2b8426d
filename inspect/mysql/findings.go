package mysql

import (
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// isLong reports whether a wait or idle period that began then is no longer normal for a database.
func (c *catalog) isLong(since time.Time) bool {
	return !since.IsZero() && c.clock.Server.Sub(since) >= holds.LongWait
}

// over formats the time since an event, coarsely, because a recording stores each change of the text.
func (c *catalog) over(since time.Time) string {
	d := c.clock.Server.Sub(since)
	if d < time.Minute {
		return "over " + d.Truncate(holds.LongWait).String()
	}
	return "over " + strings.TrimSuffix(d.Truncate(time.Minute).String(), "0s")
}

// remarks has the finding about a lock that clients have waited long for. A named lock raises no alarm:
// a leader or a migration keeps it on an idle connection while its standbys wait.
func (c *catalog) remarks(l *lock, advice string) []evidence.Remark {
	since := l.waitingSince()
	if !c.isLong(since) {
		return nil
	}
	waiting := "1 client is waiting"
	if len(l.waiters) > 1 {
		waiting = count(len(l.waiters), "client") + " are waiting"
	}
	holder := new(session)
	if len(l.holders) > 0 {
		holder = l.holders[0]
	}
	remark := func(id, severity, text string) evidence.Remark {
		return evidence.Remark{ID: id, Severity: severity, Text: text, Advice: advice}
	}
	isIdle, longest := holder.isIdle() && c.isLong(holder.since), waiting+". The longest wait is "+c.over(since)+"."
	var out []evidence.Remark
	if holder.awaits != nil {
		out = append(out, evidence.Remark{ID: evidence.FindingHolderWaits, Severity: evidence.Medium,
			Text: "The holder itself is waiting for " + holder.awaits.key + ".", Advice: "Check that lock first."})
	}
	switch {
	case l.kind == dialect.Advisory && isIdle:
		return append(out, remark(evidence.FindingIdleHolder, evidence.Medium,
			waiting+", and the holder's connection has been idle for "+c.over(holder.since)+". A leader with standbys looks the same as a leaked lock."))
	case l.kind == dialect.Advisory:
		return append(out, remark(evidence.FindingWaiting, evidence.Low, longest))
	case isIdle && holder.transaction != nil:
		return append(out, remark(evidence.FindingIdleInTransaction, evidence.High,
			waiting+", and the holder has been idle in a transaction for "+c.over(holder.since)+"."))
	case isIdle: // after LOCK TABLES
		return append(out, remark(evidence.FindingIdleHolder, evidence.High,
			waiting+", and the holder's connection has been idle for "+c.over(holder.since)+"."))
	}
	return append(out, remark(evidence.FindingBlocking, evidence.High, longest))
}

// facts describes the server, with what it hides from this user.
func (c *catalog) facts() evidence.Facts {
	var remarks []evidence.Remark
	add := func(id, severity, text, advice string) {
		remarks = append(remarks, evidence.Remark{ID: id, Severity: severity, Text: text, Advice: advice})
	}
	f := evidence.Facts{At: c.asked, Role: "primary", Version: c.version, Clock: c.clock, Remarks: &remarks, Uptime: evidence.Known(c.asked.Sub(c.started))}
	if c.readOnly {
		f.Role, f.Lacks = "replica", "is read-only; a replica does not show its primary's locks"
	}
	if !c.seesAll {
		hides := "hides other users' sessions and all waits for rows from this user. " + strings.TrimSuffix(c.grant("PROCESS ON *.*"), ";")
		f.Lacks = strings.TrimPrefix(f.Lacks+". It also "+hides, ". It also ")
		add(evidence.FindingHidden, evidence.Low, "This user cannot see the sessions of other users, nor any wait for a row.", c.grant("PROCESS ON *.*"))
	}
	if !c.listsMetadata {
		add(evidence.FindingUnlistedLocks, evidence.Low,
			"The server does not list named locks that no client is waiting for, unless you give their names.", c.howToSeeHolders())
	} else if c.rowLocks == nil {
		add(evidence.FindingHidden, evidence.Low, "This user cannot see the holders of rows.", c.howToSeeHolders())
	}
	return f
}
