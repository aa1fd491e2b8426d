package mysql

import (
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
	"dlock/inspect/internal/sqlstore"
)

// isLong reports whether a wait or idle period that began then is no longer normal for a database.
func (c *catalog) isLong(since time.Time) bool {
	return !since.IsZero() && c.clock.Server.Sub(since) >= holds.LongWait
}

func (c *catalog) over(since time.Time) string { return sqlstore.Over(c.clock.Server.Sub(since)) }

// remarks has the findings about a lock that clients want. A named lock raises no alarm:
// a leader or a migration keeps it on an idle connection while its standbys wait.
func (c *catalog) remarks(l *lock, advice string) (out []evidence.Remark) {
	isLongWait := c.isLong(l.waitingSince())
	if l.hadWaiter() {
		out = append(out, l.lastWaiter.Remark(advice))
	}
	if isLongWait && len(l.holders) > 0 && l.holders[0].awaits != nil {
		out = append(out, evidence.Remark{
			ID:       evidence.FindingHolderWaits,
			Severity: evidence.Medium,
			Text:     "The holder itself is waiting for " + l.holders[0].awaits.key + ".",
			Advice:   "Check that lock first.",
		})
	}

	r := c.idleRemark(l)
	longest := sqlstore.ClientsWait(len(l.waiters)) + ". The longest wait is " + c.over(l.waitingSince()) + "."
	switch {
	case r.ID != "":
	case !isLongWait:
		return out
	case l.kind == dialect.Advisory:
		r = evidence.Remark{ID: evidence.FindingWaiting, Severity: evidence.Low, Text: longest}
	default:
		r = evidence.Remark{ID: evidence.FindingBlocking, Severity: evidence.High, Text: longest}
	}
	r.Advice = advice
	return append(out, r)
}

// facts describes the server, with what it hides from this user.
func (c *catalog) facts() evidence.Facts {
	var remarks []evidence.Remark
	add := func(id, severity, text, advice string) {
		remarks = append(remarks, evidence.Remark{ID: id, Severity: severity, Text: text, Advice: advice})
	}
	f := evidence.Facts{
		At:      c.asked,
		Role:    "primary",
		Version: c.version,
		Clock:   c.clock,
		Remarks: &remarks,
		Uptime:  evidence.Known(c.asked.Sub(c.started)),
	}

	if c.readOnly {
		f.Role = "replica"
		f.Lacks = "is read-only; a replica does not show its primary's locks"
	}
	if !c.seesAll {
		grant := c.grant("PROCESS ON *.*")
		hides := "hides other users' sessions and all waits for rows from this user. " + strings.TrimSuffix(grant, ";")
		f.Lacks = strings.TrimPrefix(f.Lacks+". It also "+hides, ". It also ")
		add(evidence.FindingHidden, evidence.Low,
			"This user cannot see the sessions of other users, nor any wait for a row.", grant)
	}
	if !c.listsMetadata {
		add(evidence.FindingUnlistedLocks, evidence.Low,
			"The server does not list named locks that no client is waiting for, unless you give their names.",
			c.howToSeeHolders())
	} else if c.rowLocks == nil {
		add(evidence.FindingHidden, evidence.Low, "This user cannot see the holders of rows.", c.howToSeeHolders())
	}
	return f
}
