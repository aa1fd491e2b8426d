package mysql

import (
	"context"
	"database/sql"
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// sources says which of the server's tables show locks to this user. They are tried once for each connection,
// because a rejected query counts in the server's statistics and audit log.
type sources struct {
	mariaDB bool
	isRDS   bool // also Aurora
	version string
	account string // user@host
	started time.Time

	processList string
	// seesAll says that the user has PROCESS. Without it the process list omits other accounts, and reports no error.
	seesAll bool
	// rowLocks is nil if the holders of rows are hidden.
	rowLocks *rowLockQueries
	// listsMetadata says that metadata_locks has the holders of named locks and tables, and
	// metadataDenied that only a GRANT is missing.
	listsMetadata, metadataDenied bool
}

// rowLockQueries read InnoDB's lock waits, and what locks are on. Each has a %s for a list of lock IDs.
type rowLockQueries struct {
	waits, rows string
	// scansAllLocks says that the cost of rows grows with all locks, and not only with those that have waiters.
	scansAllLocks bool
}

var (
	// MySQL 8 and later.
	inPerformanceSchema = rowLockQueries{
		waits: "SELECT requesting_engine_lock_id, blocking_engine_lock_id, blocking_engine_transaction_id " +
			"FROM performance_schema.data_lock_waits " +
			"WHERE blocking_engine_lock_id NOT IN (%s)",
		rows: "SELECT engine_lock_id, CONCAT('`', object_schema, '`.`', object_name, '`'), " +
			"IFNULL(index_name, ''), IFNULL(LEFT(lock_data, 200), '') " +
			"FROM performance_schema.data_locks WHERE engine = 'INNODB' AND engine_lock_id IN (%s)",
		scansAllLocks: true,
	}
	// MariaDB, and MySQL 5.7.
	inInformationSchema = rowLockQueries{
		waits: "SELECT requested_lock_id, blocking_lock_id, blocking_trx_id FROM information_schema.innodb_lock_waits " +
			"WHERE blocking_lock_id NOT IN (%s)",
		rows: "SELECT lock_id, lock_table, IFNULL(lock_index, ''), IFNULL(LEFT(lock_data, 200), '') " +
			"FROM information_schema.innodb_locks WHERE lock_id IN (%s)",
	}
)

const (
	metadataLocks = "performance_schema.metadata_locks JOIN performance_schema.threads ON thread_id = owner_thread_id"
	// ownQuery begins each query, so that dlock's sessions are not taken for waiters.
	ownQuery = "/* dlock */ "
)

// query calls row after it has scanned each row into columns. row may be nil.
func (c *conn) query(ctx context.Context, query string, row func(), columns ...any) error {
	rows, err := c.QueryContext(ctx, ownQuery+query)
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }()
	for rows.Next() {
		if err := rows.Scan(columns...); err != nil {
			return err
		}
		if row != nil {
			row()
		}
	}
	return rows.Err()
}

func findSources(ctx context.Context, c *conn) (s sources, err error) {
	s = sources{mariaDB: c.mariaDB, processList: "information_schema.processlist"}
	s.version, _, _ = strings.Cut(c.version, "-")
	if c.mariaDB {
		s.version += "-MariaDB"
	}

	var hasPerformanceSchema bool
	var uptime int64
	const about = "SELECT CURRENT_USER(), @@performance_schema, (@@basedir LIKE '/rdsdbbin/%') IS TRUE"
	if err := c.query(ctx, about, nil, &s.account, &hasPerformanceSchema, &s.isRDS); err != nil {
		return s, err
	}
	if err := c.query(ctx, "SHOW GLOBAL STATUS LIKE 'Uptime'", nil, new(sql.RawBytes), &uptime); err != nil {
		return s, err
	}
	s.started = time.Now().Add(-time.Duration(uptime) * time.Second)

	// count is -1 for a table that the server lacks or denies. After any other error it sends nothing more.
	count := func(from string) (n int) {
		if err != nil {
			return -1
		}
		err = c.query(ctx, "SELECT COUNT(*) FROM "+from, nil, &n)
		if errorNumber(err) == noSuchTable || errorNumber(err) != 0 && c.failure(err).Cause == evidence.Denied {
			n = -1
			err = nil
		}
		return n
	}

	// These tables deny access only once they are read, so no condition may exclude all rows.
	s.seesAll = count("information_schema.innodb_metrics WHERE name = 'lock_deadlocks'") >= 0
	if hasPerformanceSchema {
		// If the server records metadata locks, it has those of this very query.
		own := count(metadataLocks + " WHERE processlist_id = CONNECTION_ID()")
		s.listsMetadata = own > 0
		s.metadataDenied = own < 0
		// Unlike the table in information_schema, this one blocks no other session.
		if !c.mariaDB && count("performance_schema.processlist WHERE id = CONNECTION_ID()") > 0 {
			s.processList = "performance_schema.processlist"
		}
	}

	const lockTables = "performance_schema.data_lock_waits JOIN performance_schema.data_locks"
	switch {
	case c.mariaDB || strings.HasPrefix(s.version, "5."):
		s.rowLocks = &inInformationSchema
	case hasPerformanceSchema && count(lockTables+" WHERE FALSE") >= 0:
		s.rowLocks = &inPerformanceSchema
	}
	return s, err
}
