package mysql

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/timeorder"
)

// catalog is the server's state in one poll. Its times are by the server's clock.
type catalog struct {
	sources
	innoDB
	asked    time.Time // by our clock
	clock    evidence.ClockReading
	queries  int
	readOnly bool

	// sessions are those that wait, and those that may block them. The next poll reads the map concurrently.
	sessions     map[int64]*session
	metadata     []metadataLock
	namedHolders map[string]int64 // from IS_USED_LOCK, where metadata is incomplete

	earlier           []awaitedLock
	hasUnnamedWaiters bool // see unnamedKey
}

// metadataLock is a row of metadata_locks.
type metadataLock struct {
	kind, schema, name, mode string
	isGranted                bool
	session                  int64
}

// The kinds of metadataLock that have keys of their own form.
const (
	userLevelLock = "USER LEVEL LOCK"
	tableLock     = "TABLE"
)

// reader fills a catalog. After an error it sends nothing more.
type reader struct {
	*catalog
	conn *conn
	err  error
}

func (r *reader) query(ctx context.Context, query string, row func(), columns ...any) {
	if r.err == nil {
		r.queries++
		r.err = r.conn.query(ctx, query, row, columns...)
	}
}

// readCatalog reads the costly tables only while clients wait. names are the named locks to ask for if
// the server does not list them. The sessions come last: otherwise one that has just acquired a lock
// would seem to have had it for as long as it was idle before.
func readCatalog(
	ctx context.Context, conn *conn, s sources, last *catalog, earlier []awaitedLock, names []string,
) (*catalog, error) {
	r := &reader{catalog: &catalog{sources: s, earlier: earlier, asked: store.Now()}, conn: conn}
	r.readServer(ctx)
	r.readSessions(ctx, nil)
	if last != nil && time.Now().Before(last.nextRead) {
		r.innoDB = last.innoDB
	} else if r.seesAll {
		r.readInnoDB(ctx, last)
	}
	r.readMetadata(ctx)
	r.readNamedHolders(ctx, names)
	involved := r.involved()
	if len(involved) > 0 {
		r.readSessions(ctx, involved)
	}
	if r.err != nil {
		return nil, r.err
	}

	r.addHiddenSessions(involved)
	r.dateSessions(last)
	return r.catalog, nil
}

func (r *reader) readServer(ctx context.Context) {
	var now float64
	var readOnly, innoDBReadOnly string
	r.query(ctx, "SELECT UNIX_TIMESTAMP() + MICROSECOND(NOW(6)) / 1e6, @@read_only, @@innodb_read_only",
		nil, &now, &readOnly, &innoDBReadOnly)

	half := store.Now().Sub(r.asked) / 2
	r.clock = evidence.ClockReading{
		Known:  true,
		Server: time.UnixMicro(int64(now * 1e6)),
		Ours:   r.asked.Add(half),
		Slack:  half,
	}
	r.readOnly = readOnly != "0" && readOnly != "OFF" || innoDBReadOnly != "0"
}

// readSessions reads those that wait for a lock outside InnoDB, and those with the IDs.
func (r *reader) readSessions(ctx context.Context, ids []int64) {
	list := []string{"NULL"}
	for _, id := range ids {
		list = append(list, strconv.FormatInt(id, 10))
	}

	// MySQL subtracts whole seconds, so its time may be almost one too long.
	elapsed := "GREATEST(time - 1, 0) * 1000"
	if r.mariaDB {
		elapsed = "FLOOR(time_ms)"
	}
	const waits = "(state = 'User lock' OR state LIKE 'Waiting for % lock' OR state = 'Waiting for table flush')"
	query := "SELECT id, IFNULL(user, ''), IFNULL(host, ''), IFNULL(db, ''), IFNULL(command, ''), " +
		"IFNULL(state, ''), IFNULL(LEFT(info, 1000), ''), IFNULL(" + elapsed + ", 0), " + waits + " IS TRUE " +
		"FROM " + r.processList + " WHERE " + waits + " OR id IN (" + strings.Join(list, ",") + ")"

	var s session
	var millis int64
	r.sessions = make(map[int64]*session)
	add := func() {
		s.since = r.clock.Server.Add(-time.Duration(millis) * time.Millisecond)
		s.isWaiting = s.isWaiting && !strings.HasPrefix(s.statement, ownQuery)
		r.sessions[s.id] = new(s)
	}
	r.query(ctx, query, add,
		&s.id, &s.user, &s.address, &s.database, &s.command, &s.state, &s.statement, &millis, &s.isWaiting)
}

func (r *reader) readMetadata(ctx context.Context) {
	if !r.listsMetadata {
		return
	}
	wanted := "object_type = '" + userLevelLock + "'"
	if slices.ContainsFunc(slices.Collect(maps.Values(r.sessions)), (*session).waitsForObject) {
		wanted = "TRUE"
	}

	var m metadataLock
	r.query(ctx, "SELECT object_type, IFNULL(object_schema, ''), IFNULL(object_name, ''), lock_type, "+
		"lock_status = 'GRANTED', IFNULL(processlist_id, 0) FROM "+
		metadataLocks+" WHERE lock_status IN ('GRANTED', 'PENDING') AND "+wanted,
		func() { r.metadata = append(r.metadata, m) }, &m.kind, &m.schema, &m.name, &m.mode, &m.isGranted, &m.session)
}

// readNamedHolders asks for the locks whose names are known, from the request or from a waiter's statement.
func (r *reader) readNamedHolders(ctx context.Context, names []string) {
	if r.listsMetadata {
		return
	}
	for _, s := range r.sessions {
		if s.waitsForName() {
			names = append(names, requestedName(s.statement))
		}
	}
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !isLockName(name, r.mariaDB) })

	r.namedHolders = make(map[string]int64)
	for some := range slices.Chunk(names, 500) {
		calls := make([]string, len(some))
		holders := make([]int64, len(some))
		columns := make([]any, len(some))
		for i, name := range some {
			calls[i] = "IFNULL(IS_USED_LOCK(" + quote(name) + "), 0) h"
			columns[i] = &holders[i]
		}
		r.query(ctx, "SELECT "+strings.Join(calls, ", "), nil, columns...)
		for i, name := range some {
			if holders[i] != 0 {
				r.namedHolders[r.lockName(name)] = holders[i]
			}
		}
	}
}

// lockName is a name as the server stores it.
func (c *catalog) lockName(name string) string {
	if c.mariaDB {
		return name
	}
	return strings.ToLower(name)
}

// involved returns the IDs of the sessions that may hold or await a listed lock.
func (c *catalog) involved() []int64 {
	all := slices.Collect(maps.Values(c.namedHolders))
	for _, m := range c.metadata {
		all = append(all, m.session)
	}
	for _, l := range c.earlier {
		all = append(all, l.blockers...)
	}

	hasWaiters := len(c.sessions) > 0 || slices.ContainsFunc(c.transactions, (*transaction).waitsForRow)
	for _, t := range c.transactions {
		if hasWaiters || c.isLong(t.started) {
			all = append(all, t.session)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// addHiddenSessions adds those that the process list omits for a user without PROCESS. With it, a
// missing session has ended.
func (c *catalog) addHiddenSessions(ids []int64) {
	for _, id := range ids {
		if !c.seesAll && id != 0 && c.sessions[id] == nil {
			c.sessions[id] = &session{id: id}
		}
	}
}

// dateSessions links each session to its transaction, and sets when its wait began. For a table or a
// named lock, the server reports only when the statement began. That is too early for an ALTER that has
// copied for an hour, which the previous poll shows.
func (c *catalog) dateSessions(last *catalog) {
	for _, t := range c.transactions {
		s := c.sessions[t.session]
		if s != nil {
			s.transaction = t
		}
	}

	for id, s := range c.sessions {
		before := new(session)
		if last != nil {
			before = cmp.Or(last.sessions[id], before)
		}
		if before.command == s.command && before.statement == s.statement {
			s.since = steady(s.since, before.since)
		}

		switch {
		case s.waitsForRow():
			// A wait is no older than its statement.
			began := timeorder.Later(s.transaction.waitingSince, s.since)
			s.waitingSince = steady(began, before.waitingSince)
		case !s.isWaiting:
		case before.isWaiting && before.since.Equal(s.since):
			s.waitingSince = before.waitingSince
		case last != nil && s.since.Before(last.clock.Server):
			s.waitingSince = c.clock.Server
		default:
			s.waitingSince = s.since
		}
	}
}

// steady keeps the previous reading of a time that the server has rounded, since a recording stores each change.
// The server may round both ends of an elapsed time to seconds, so two readings can differ by two.
func steady(at, previous time.Time) time.Time {
	if at.Sub(previous).Abs() < 2200*time.Millisecond {
		return previous
	}
	return at
}
