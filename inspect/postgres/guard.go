package postgres

import (
	"fmt"
	"strings"
)

// guard is what must still hold for a session to be terminated: it has the lock, and nothing that
// the plan did not show. No text that a client has chosen gets into a statement.
type guard struct {
	sessionID
	advisory advisoryID
	xid      uint64 // instead, for a row
	target   string // instead, for a table or an object

	virtual    string // the session's transaction, or that it has none
	locks      int64  // see digestOfLocks
	committing bool
	// quietSince is a time after which the session has started no statement, in microseconds; 0 is
	// not compared. An advisory lock that was released and reacquired looks the same otherwise.
	quietSince int64
	// anyWork leaves out virtual and locks, which never stay the same on a busy pooled session.
	anyWork bool
}

// lock is the condition on pg_locks for any session's hold of the lock.
func (g guard) lock() string {
	if g.target != "" {
		return "granted AND " + g.target
	}
	if g.xid != 0 {
		return fmt.Sprintf("granted AND mode = 'ExclusiveLock' AND transactionid = '%d'", g.xid)
	}
	id := g.advisory
	return fmt.Sprintf("granted AND locktype = 'advisory' "+
		"AND database = %d AND classid = %d AND objid = %d AND objsubid = %d",
		id.database, id.high, id.low, id.numbers)
}

// statement compares and ends the session. The call is in the select list, which is
// evaluated only for a row that meets all conditions.
func (g guard) statement() string {
	return "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE " + g.session() + ";"
}

// session is the condition on pg_stat_activity.
func (g guard) session() string {
	literal := func(micros int64) string { return timeOf(micros).UTC().Format("'2006-01-02T15:04:05.000000Z'") }
	var state string
	if !g.committing { // a transaction that has reached this wait can no longer be rolled back
		state = " AND wait_event IS DISTINCT FROM 'SyncRep'"
	}
	if g.quietSince != 0 {
		state += " AND query_start <= " + literal(g.quietSince)
	}

	holds := fmt.Sprintf("GROUP BY pid HAVING bool_or(%s AND virtualtransaction = '%s') AND %s = %d",
		g.lock(), strings.ReplaceAll(g.virtual, "'", ""), digestOfLocks, g.locks)
	if g.anyWork {
		holds = "WHERE " + g.lock()
	}
	return fmt.Sprintf("pid = %d AND backend_start = %s%s AND pid IN (SELECT pid FROM pg_locks %s)",
		g.pid, literal(g.start), state, holds)
}

// digestOfLocks is a checksum of all granted locks of a session, which may be too many to list in a
// statement. It leaves out the kinds that the server takes and frees within one row's write, or no
// session could be ended during a long INSERT.
const digestOfLocks = "sum(hashtext((locktype, database, relation, page, tuple, " +
	"transactionid, classid, objid, objsubid, mode)::text))" +
	" FILTER (WHERE granted AND locktype NOT IN ('extend', 'page', 'spectoken'))"
