package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/sqlstore"
	"dlock/inspect/timeorder"
)

// longWait is the time after which a wait or an idle session is no longer normal for a database.
const longWait = 10 * time.Second

// longTableWait replaces it where clients queue behind a waiter for a table, which stops the use of
// that table. It is the default of deadlock_timeout, after which the server logs a wait.
const longTableWait = time.Second

// longAwaited reports whether clients have waited for a lock for longer than is normal.
func (c *catalog) longAwaited(l *lock) bool {
	since := l.waitingSince()
	tableQueue := l.kind == dialect.Table && len(l.waiters) > 1
	isLongForTable := !since.IsZero() && c.clock.Server.Sub(since) >= longTableWait
	return c.long(since) || tableQueue && isLongForTable
}

func (c *catalog) inLongWait(s *session) bool {
	return c.long(s.wait.since) || s.awaits != nil && c.longAwaited(s.awaits)
}

// long reports whether a wait or idle period that began then is long enough to report.
func (c *catalog) long(since time.Time) bool {
	return !since.IsZero() && c.clock.Server.Sub(since) >= longWait
}

// hasActiveHolder reports whether a holder is in a statement, or ended one too recently to count as idle.
// The statements on a session that a pooler shares are those of other clients.
func (c *catalog) hasActiveHolder(l *lock) bool {
	return slices.ContainsFunc(l.holders, func(h hold) bool {
		isRunning := h.state == "active" || h.state == "fastpath function call"
		hasJustRun := h.idle() && !h.changed.IsZero() && !c.long(h.changed)
		return !h.pooled && (isRunning || hasJustRun)
	})
}

// progressAdvice suggests no release while a holder is active.
func (c *catalog) progressAdvice(l *lock) string {
	if c.hasActiveHolder(l) {
		return seeActiveHolder
	}
	return seeProgress
}

// remarks are the findings about a lock: for each kind, that of the first holder that has it.
func (c *catalog) remarks(l *lock) (out []evidence.Remark) {
	since := l.waitingSince()
	longAwaited := c.longAwaited(l)
	advice := c.progressAdvice(l)
	if l.advisory() {
		advice += " " + poolerLeak
	}

	for _, h := range l.holders {
		r := c.remark(l, h, longAwaited)
		if r.ID != "" && !slices.ContainsFunc(out, func(o evidence.Remark) bool { return o.ID == r.ID }) {
			out = append(out, r)
		}
		if h.wait != nil {
			advice = h.chainAdvice()
		} else if h.pooled {
			advice = fixPooling
		}
	}

	isHigh := func(r evidence.Remark) bool { return r.Severity == evidence.High }
	// The wait alone decides the severity. Else each query of the holder would end the alarm.
	if longAwaited && !slices.ContainsFunc(out, isHigh) {
		out = append(out, evidence.Remark{
			ID:       evidence.FindingBlocking,
			Severity: evidence.High,
			Advice:   advice,
			Text: sqlstore.ClientsWait(len(l.waiters)) +
				". The longest wait is " + sqlstore.Over(c.clock.Server.Sub(since)) +
				", and may have begun under an earlier holder.",
		})
	}

	// The waiters of a table are easily taken for the cause, the first of them above all.
	if high := slices.IndexFunc(out, isHigh); high >= 0 && l.target != "" {
		if root := l.rootHolders(); root != "" {
			out[high].Advice = "The root blocker is " + root + ". " + out[high].Advice
		}
	}
	return out
}

const (
	seeProgress = "Check whether the holder is still making progress, possibly on another connection. " +
		"If not, stop its process or release the lock."
	poolerLeak = "Behind a pool or a pooler such as PgBouncer, an earlier client may have leaked the lock."
	fixPooling = "Have the pooler reconnect (RECONNECT in PgBouncer), or release the lock over a direct connection. " +
		"With transaction pooling, use pg_advisory_xact_lock instead of session locks."

	// A statement runs on after its client has exited.
	seeActiveHolder = "Check whether the holder is making progress. " +
		"If not, stop its process, and cancel a running statement with pg_cancel_backend."
)

func (s *session) chainAdvice() string {
	if root := s.rootBlocker(); root != "" {
		return "The holder is also waiting. Check the root blocker first: " + root + "."
	}
	return "The holder is also waiting. Check the last lock in the wait chain first: its holder blocks all the others."
}

// waitingSince is when the longest wait began; zero if that is not known.
func (l *lock) waitingSince() (since time.Time) {
	for _, w := range l.waiters {
		// Before version 14 a wait has no start, and that of its query is used.
		since = timeorder.EarlierKnown(since, cmp.Or(w.wait.since, w.changed))
	}
	return since
}

// remark is the most important finding about one holder, with an empty ID for none.
func (c *catalog) remark(l *lock, h hold, longAwaited bool) evidence.Remark {
	waiters := len(l.waiters)
	isCommitLate := longAwaited || c.noSyncStandby || c.long(h.changed)
	switch {
	case h.prepared():
		return evidence.Remark{
			ID:       evidence.FindingNoExpiry,
			Severity: evidence.High,
			Text:     "A prepared transaction holds the lock. It has no session, and survives a restart.",
			Advice:   h.preparedAdvice(),
		}
	case h.hidden() && waiters > 0:
		return evidence.Remark{
			ID:       evidence.FindingHidden,
			Severity: evidence.Low,
			Text:     "This user cannot see the state or client address of the holder's session.",
			Advice:   grant(readStats, c.user),
		}
	case h.committing && isCommitLate:
		return c.standbyRemark()
	case h.pooled && !longAwaited:
		return evidence.Remark{
			ID:       evidence.FindingPoolerLeak,
			Severity: evidence.Medium,
			Text:     leakText,
			Advice:   fixPooling,
		}
	case h.pooled:
		return evidence.Remark{
			ID:       evidence.FindingPoolerLeak,
			Severity: evidence.High,
			Text:     sqlstore.ClientsWait(waiters) + ". " + leakText,
			Advice:   fixPooling,
		}
	case h.wait != nil && (longAwaited || c.inLongWait(h.session)):
		return evidence.Remark{
			ID:       evidence.FindingHolderWaits,
			Severity: evidence.Medium,
			Text:     "The holder itself is waiting for " + h.chain() + ".",
			Advice:   h.chainAdvice(),
		}
	}

	r := c.holdOf(l, h, longAwaited).IdleRemark()
	r.Advice = seeProgress + " " + poolerLeak
	if r.ID == evidence.FindingIdleInTransaction {
		r.Advice = seeProgress + " idle_in_transaction_session_timeout terminates abandoned transactions."
	}
	return r
}

const leakText = "A pooler assigned the holder's session to dlock, " +
	"so the client that acquired the lock left it on a shared session."

func (c *catalog) standbyRemark() evidence.Remark {
	text := "The holder is waiting for " + standbyWait + " (synchronous_standby_names: " + c.syncNames + ")."
	if c.noSyncStandby {
		text += " No such standby is connected."
	}
	return evidence.Remark{
		ID:       evidence.FindingSyncStandby,
		Severity: evidence.High,
		Text:     text,
		Advice: "Restore the standby, or remove it from synchronous_standby_names. " +
			"A release does not undo the commit, and the next holder's COMMIT will wait too.",
	}
}

func (s *session) preparedAdvice() string {
	name := "its gid in pg_prepared_xacts"
	if s.gid != "" {
		name = "'" + strings.ReplaceAll(s.gid, "'", "''") + "'"
	}
	return "Check with its transaction manager, then run COMMIT PREPARED or ROLLBACK PREPARED with " + name + "."
}

// The roles that a user needs for the sessions of others.
const (
	readStats     = "pg_read_all_stats"
	signalBackend = "pg_signal_backend"
)

func grant(roles, user string) string {
	return "Have an administrator run: GRANT " + roles + " TO " + pgx.Identifier{user}.Sanitize() + ";"
}

// slowKeepalive is the smallest tcp_keepalives_idle, in seconds, that causes a finding.
const slowKeepalive = 1800

// facts describes the server, with the findings that concern no single lock.
func (c *catalog) facts() evidence.Facts {
	var remarks []evidence.Remark
	add := func(id, severity, text, advice string) {
		remarks = append(remarks, evidence.Remark{ID: id, Severity: severity, Text: text, Advice: advice})
	}
	f := evidence.Facts{
		At: c.asked, Role: "primary", Version: c.version, Clock: c.clock, Remarks: &remarks,
		RunID: strconv.FormatInt(c.started.UnixMicro(), 10), Uptime: evidence.Known(c.clock.Server.Sub(c.started)),
	}

	if c.standby {
		f.Role = "standby"
		f.Lacks = "is a standby and does not show its primary's locks"
		add(evidence.FindingStandby, evidence.High, "The server is a standby: it does not show its primary's locks, "+
			"and grants the same advisory locks independently.", "Use the primary, and acquire locks only there.")
	}
	if !c.seesAll {
		add(evidence.FindingHidden, evidence.Low,
			"This user can see all locks, but not the address, state, query and transaction age of other users' sessions.",
			grant(readStats, c.user))
	}
	if c.keepalive >= slowKeepalive {
		add(evidence.FindingSlowKeepalive, evidence.Low,
			fmt.Sprintf("tcp_keepalives_idle is %d minutes: "+
				"a holder whose host becomes unreachable keeps its locks at least that long.", c.keepalive/60),
			"Set tcp_keepalives_idle to about 60 seconds.")
	}

	var unlisted []string
	for i := range c.claims {
		if one := &c.claims[i]; c.long(one.since) && !one.listed() {
			unlisted = append(unlisted, one.describeClaim())
		}
	}
	if len(unlisted) > 0 {
		add(evidence.FindingOtherWaits, evidence.High,
			sqlstore.ClientsWait(len(unlisted))+
				" for locks that dlock does not list, such as "+slices.Min(unlisted)+".",
			"To find the blockers: "+
				"SELECT pid, pg_blocking_pids(pid), query FROM pg_stat_activity WHERE wait_event_type = 'Lock';")
	}
	return f
}
