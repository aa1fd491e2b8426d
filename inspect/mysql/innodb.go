package mysql

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// innoDB is what InnoDB reports of its transactions and their waits.
type innoDB struct {
	transactions []*transaction
	blockedBy    map[string][]grantedLock // by the ID of a requested lock
	rows         map[string]row           // by the ID of a lock on it
	// Polls reuse this until nextRead, by our clock.
	nextRead time.Time
}

// transaction is a row of INNODB_TRX, whose times are whole seconds.
type transaction struct {
	id            string // MariaDB gives 0 to all that have written nothing
	session       int64  // 0 for a prepared XA transaction that has no session
	requestedLock string
	started       time.Time // or up to two seconds later
	// waitingSince is zero for a wait that began in this second, as many do on a busy server.
	waitingSince  time.Time
	locks, writes int64
	lockedRows    int64 // one of its locks covers a page of rows
	isRollingBack bool
}

func (t *transaction) waitsForRow() bool { return !t.waitingSince.IsZero() }

type grantedLock struct{ id, transaction string }

// row is what an InnoDB lock is on. index is "" for a whole table, and data for a row whose page is not
// in the buffer pool.
type row struct{ table, index, data string }

const (
	// innoDBCacheIdle is for how long no client may read INNODB_TRX before the server refreshes it.
	// Faster polls would freeze it for all clients.
	innoDBCacheIdle = 110 * time.Millisecond
	// pauseFactor spaces slow reads out. The server blocks all row locking during one, and n waiters
	// for a row make n²/2 waits.
	pauseFactor = 5
	// maxRows limits the rows to name in one poll.
	maxRows = 100
	// For each row to name, data_locks may scan all locked rows, at about a microsecond each. That
	// blocks all writes, and no time limit interrupts it. maxLockedRows bounds one scan, and
	// maxScannedRows all those of a poll.
	maxLockedRows, maxScannedRows = 10_000, 50_000
)

func (r *reader) readInnoDB(ctx context.Context, last *catalog) {
	began := time.Now()
	queries := r.queries
	r.readTransactions(ctx)
	if r.rowLocks != nil && slices.ContainsFunc(r.transactions, (*transaction).waitsForRow) {
		r.readBlockers(ctx)
		r.readRows(ctx, last)
	}

	onServer := time.Since(began) - time.Duration(r.queries-queries)*2*r.clock.Slack
	r.nextRead = time.Now().Add(max(innoDBCacheIdle, pauseFactor*onServer))
}

func (r *reader) readTransactions(ctx context.Context) {
	// InnoDB reports times in the zone of the operating system, whatever the session's is.
	const now = "CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')"
	ago := func(seconds int64) time.Time { return r.clock.Server.Add(-time.Duration(seconds) * time.Second) }

	var t transaction
	var age, waited int64
	r.query(ctx, "SELECT trx_id, trx_mysql_thread_id, IFNULL(trx_requested_lock_id, ''), "+
		"IFNULL(TIMESTAMPDIFF(SECOND, trx_started, "+now+"), 0), "+
		"IFNULL(TIMESTAMPDIFF(SECOND, trx_wait_started, "+now+"), 0), "+
		"trx_lock_structs, trx_rows_locked, trx_rows_modified, "+
		"trx_state = 'ROLLING BACK' FROM information_schema.innodb_trx",
		func() {
			t.started = ago(age + 1)
			t.waitingSince = time.Time{}
			if t.requestedLock != "" && waited > 0 {
				t.waitingSince = ago(waited - 1)
			}
			r.transactions = append(r.transactions, new(t))
		}, &t.id, &t.session, &t.requestedLock, &age, &waited, &t.locks, &t.lockedRows, &t.writes, &t.isRollingBack)
}

// queryLocks gives MySQL a third of the poll's remaining time, and keeps the rows that came by then. Waiters
// without their holder say more than a failed poll. MariaDB ignores the hint.
func (r *reader) queryLocks(ctx context.Context, query string, ids []string, row func(), columns ...any) {
	if r.err != nil {
		return
	}
	deadline, _ := ctx.Deadline()
	hint := fmt.Sprintf("SELECT /*+ MAX_EXECUTION_TIME(%d) */", max(1, time.Until(deadline).Milliseconds()/3))
	r.query(ctx, fmt.Sprintf(strings.Replace(query, "SELECT", hint, 1), strings.Join(ids, ",")), row, columns...)
	if errorNumber(r.err) == queryTimeout {
		r.err = nil
	}
}

// readBlockers leaves out the locks that wait themselves. The server reports each as a blocker of all later waiters.
func (r *reader) readBlockers(ctx context.Context) {
	var waiting []string
	for _, t := range r.transactions {
		if t.requestedLock != "" {
			waiting = append(waiting, quote(t.requestedLock))
		}
	}

	r.blockedBy = make(map[string][]grantedLock)
	var requested string
	var blocker grantedLock
	add := func() { r.blockedBy[requested] = append(r.blockedBy[requested], blocker) }
	r.queryLocks(ctx, r.rowLocks.waits, waiting, add, &requested, &blocker.id, &blocker.transaction)
}

// lockOnRow returns the ID of a lock on the row that a transaction waits for, if possible one that its
// other waiters have too.
func (db *innoDB) lockOnRow(t *transaction) string {
	granted := db.blockedBy[t.requestedLock]
	if len(granted) == 0 {
		return t.requestedLock
	}
	return granted[0].id
}

// rowsToName is how many rows can be named without stalling the server.
func (c *catalog) rowsToName() int {
	if !c.rowLocks.scansAllLocks {
		return maxRows
	}

	locked := int64(1)
	isListed := make(map[string]bool)
	for _, t := range c.transactions {
		locked += t.locks + t.lockedRows
		isListed[t.id] = true
	}
	for _, granted := range c.blockedBy {
		// INNODB_TRX is stale or truncated, so it does not show how many locks there are.
		if slices.ContainsFunc(granted, func(g grantedLock) bool { return !isListed[g.transaction] }) {
			return 0
		}
	}

	if locked > maxLockedRows {
		return 0
	}
	return int(min(maxRows, maxScannedRows/locked))
}

// readRows names the rows whose holder is known first. A row keeps its name when it is not read again,
// or its page leaves the buffer pool.
func (r *reader) readRows(ctx context.Context, last *catalog) {
	var ids []string
	limit := r.rowsToName()
	r.rows = make(map[string]row)
	for _, hasHolder := range []bool{true, false} {
		for _, t := range r.transactions {
			isHolderKnown := len(r.blockedBy[t.requestedLock]) > 0
			if !t.waitsForRow() || isHolderKnown != hasHolder {
				continue
			}
			id := r.lockOnRow(t)
			if last != nil && last.rows[id] != (row{}) {
				r.rows[id] = last.rows[id]
			}
			if len(ids) < limit && !slices.Contains(ids, quote(id)) {
				ids = append(ids, quote(id))
			}
		}
	}
	if len(ids) == 0 {
		return
	}

	var id string
	var one row
	r.queryLocks(ctx, r.rowLocks.rows, ids, func() {
		one.data = cmp.Or(one.data, r.rows[id].data)
		r.rows[id] = one
	}, &id, &one.table, &one.index, &one.data)
}
