package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/timeorder"
)

// maxDescribed limits the holders of one lock whose sessions are shown in detail.
const maxDescribed = 5

func (c *catalog) listing(l *lock) *evidence.Listing {
	name, by := l.name()
	out := &evidence.Listing{
		Store: dialect.Postgres,
		Decoded: dialect.Decoded{
			Library:    cmp.Or(by.name, dialect.Unknown),
			Confidence: by.confidence,
			Kind:       dialect.Advisory,
		},
		Session: slices.ContainsFunc(l.holders, func(h hold) bool { return !h.prepared() }),
		Extra:   dialect.Extra{Waiting: len(l.waiters), WaitingKnown: len(l.waiters) > 0 || !c.mayBePolled(l)},
		HeldBy:  make(map[string]time.Time, len(l.holders)),
		Remarks: append(c.remarks(l), c.pollingRemarks(l)...),
		Name:    name,
		Ending:  l.ending(c.user),
		Active:  c.hasActiveHolder(l),
		Idle:    !slices.ContainsFunc(l.holders, func(h hold) bool { return c.idleFor(h.session) < longWait }),

		OldTransaction: slices.ContainsFunc(l.holders, c.inOldTransaction),
		EndStatement:   c.endStatement(l),
		ReleaseTokens:  make(map[string]string),
		Statements:     make(map[string]time.Time),
	}

	if name != "" {
		out.Details = append(out.Details, evidence.Detail{Label: "name", Text: name})
	}
	if !l.advisory() {
		out.Kind = l.kind
		out.Details = append(out.Details, evidence.Detail{Label: l.kind, Text: l.what})
	}
	if l.target != "" && len(l.waiters) > 0 {
		out.Details = append(out.Details, l.describeQueue()...)
	}
	l.addHolders(out)
	l.addScope(out)

	for _, w := range l.waiters[:min(len(l.waiters), dialect.MaxItems)] {
		out.Extra.Waiters = append(out.Extra.Waiters, dialect.Waiter{
			Token: w.token(),
			Owner: w.owner(),
			Since: w.wait.since,
		})
	}
	return out
}

// endStatement is [evidence.Listing.EndStatement]. It cannot cancel a later statement. If the client has exited, the
// server notices that and ends the session. Otherwise the client gets an error, and keeps its session locks.
func (c *catalog) endStatement(l *lock) string {
	if len(l.holders) != 1 {
		return ""
	}
	h := l.holders[0]
	isRunning := h.state == "active" && h.wait == nil && !h.committing
	if !isRunning || h.backend != "client backend" || !c.long(h.changed) {
		return ""
	}
	// The argument is not the column, so that a copy without the WHERE clause cancels no other session's statement.
	return fmt.Sprintf("SELECT pg_cancel_backend(%d) FROM pg_stat_activity WHERE pid = %[1]d AND state_change = '%s';",
		h.pid, h.changed.UTC().Format(time.RFC3339Nano))
}

func (l *lock) addHolders(out *evidence.Listing) {
	for i, h := range l.holders {
		holder := dialect.Holder{Token: h.token(), Owner: h.owner(), Host: h.host, Count: 1}
		if l.advisory() && h.modes == share {
			out.Kind = dialect.ReadWrite
			holder.Mode = "read"
		}
		out.Holders = append(out.Holders, holder)
		out.HeldBy[holder.Token] = l.heldBy(h)
		if exact := h.releaseToken(); exact != holder.Token {
			out.ReleaseTokens[holder.Token] = exact
		}
		if h.changed.UnixMicro() > 0 { // else track_activities is off
			out.Statements[holder.Token] = h.changed
		}
		if i < maxDescribed {
			out.Details = append(out.Details, h.describe()...)
		}
		if len(l.holders) == 1 {
			out.OnlyHolder = h.summary
		}
	}
}

// addScope says whether the advisory lock of a single holder outlasts a commit, as far as that is known.
func (l *lock) addScope(out *evidence.Listing) {
	if len(l.holders) != 1 || !l.advisory() {
		return
	}
	if l.holders[0].state == "idle" {
		// PostgreSQL does not note the scope, but a transaction's lock would be gone.
		out.Details = append(out.Details, evidence.Detail{
			Label: "scope",
			Text: "session lock: not released on commit. " +
				"Behind a pooler such as PgBouncer, an earlier client may have leaked it",
		})
	} else if out.Session {
		out.Details = append(out.Details, evidence.Detail{
			Label: "scope", Text: "session or transaction; PostgreSQL does not report which. " +
				"Behind a pooler such as PgBouncer, an earlier client may have leaked it",
		})
	}
}

// heldBy is the earliest time at which a holder is known to have had the lock. A wait proves that
// only if it is for the holder's transaction: an advisory lock may have changed hands.
func (l *lock) heldBy(h hold) time.Time {
	at := timeorder.EarlierKnown(h.inactiveSince(), l.since)
	for _, w := range l.waiters {
		if h.xid != "" && w.wait.xid == h.xid {
			at = timeorder.EarlierKnown(at, w.wait.since)
		}
	}
	return at
}
