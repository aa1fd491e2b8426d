package lockrows

import (
	"time"

	"dlock/inspect/evidence"
)

// Result is what was read. Its strings are the server's bytes.
type Result struct {
	Syntax Syntax
	// Database is the one that was searched, "" for all those of a MySQL server.
	Database  string
	IsMariaDB bool
	// Err says why the catalog could not be read. There are no tables then.
	Err error
	// SeesNoTable says that MySQL showed no table at all, as it does to a user without privileges.
	SeesNoTable bool
	// Tables has those that were picked, or that the key names.
	Tables []Table
	// Similar has the keys of some tables whose names contain a key that names none.
	Similar []string
}

// Table is the result for one table.
type Table struct {
	// Key is SCHEMA/TABLE.
	Key string
	// Only is the name of the one row that was asked for, or "".
	Only string
	// Unread says why Rows is unknown. Err is set with [Failed].
	Unread Unread
	Err    error
	// Held counts the rows that were held at first. Truncated says that the scan stopped at [MostRows],
	// to which the newest rows may be added.
	Held      int
	Truncated bool
	// Rows has those of them that did not change, the oldest first.
	Rows []Row
	// ExpiryAsUTC says that an expiry without a time zone decided which rows are held.
	ExpiryAsUTC bool
}

// TimedOut reports whether a longer timeout could help.
func (t Table) TimedOut() bool {
	return t.Err != nil && evidence.FailureOf(t.Err).Cause == evidence.TimedOut
}

// Unread is why a table was not read.
type Unread uint8

// The reasons.
const (
	WasRead       Unread = iota
	NoLockColumns        // of a table that the user has named
	Denied
	RowSecurity
	BlocksWriters
	OutOfTime
	Failed
)

// Row is a lock that stayed held.
type Row struct {
	// Key is SCHEMA/TABLE:NAME, or the table's if no column names the row.
	Key string
	// Holder, Since and Expiry are as stored, "" if there is no such column or value.
	Holder, Since, Expiry string
	// Age and TTL are by the server's clock, and nil unless the time has a zone. TTL is negative after the expiry.
	Age, TTL *time.Duration
	// Unchanged is the time between the first and the last read.
	Unchanged time.Duration
	// BareFlag says that the row of the next holder would be the same.
	BareFlag bool
	// ExpiredIfUTC says that the row is held only if its expiry was written in a zone west of UTC. Only
	// a row that was asked for can be.
	ExpiredIfUTC bool
	// MayBeData says that the rule would not pick the table, which the user has named.
	MayBeData bool
	// Update releases the lock if the row is still the same. It is "" if there is a Veto.
	Update string
	Veto   Veto
}

// Suspects returns the rows of all tables. r may be nil.
func (r *Result) Suspects() (rows []Row) {
	if r == nil {
		return nil
	}
	for _, t := range r.Tables {
		rows = append(rows, t.Rows...)
	}
	return rows
}

// Held counts the rows that were seen held. r may be nil.
func (r *Result) Held() (n int) {
	if r == nil {
		return 0
	}
	for _, t := range r.Tables {
		n += t.Held
	}
	return n
}
