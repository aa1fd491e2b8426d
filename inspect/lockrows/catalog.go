package lockrows

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Server runs one SELECT at a time: read-only, in a transaction of its own, and with timeouts for locks
// and for the statement. Its errors are of type [evidence.Failure]. The servers of inspect/postgres and
// inspect/mysql implement it.
type Server interface {
	Select(ctx context.Context, query string) ([][]sql.NullString, error)
}

type value = sql.NullString

// session is a server with what it has said about itself.
type session struct {
	Server
	Syntax
	database  string // "" if the URL names none
	isMariaDB bool
	// isReadOnly says that the server may be a replica.
	isReadOnly bool
	// skew is how far the server's clock is ahead.
	skew time.Duration
}

func (s *session) now() time.Time { return time.Now().Add(s.skew) }

var errReply = errors.New("the server's reply has an unexpected form")

// query runs a statement that has so many columns.
func (s *session) query(ctx context.Context, width int, statement string) ([][]value, error) {
	rows, err := s.Select(ctx, statement)
	if slices.ContainsFunc(rows, func(row []value) bool { return len(row) != width }) {
		return nil, errReply
	}
	return rows, err
}

func newSession(ctx context.Context, server Server, syntax Syntax) (*session, error) {
	s := &session{Server: server, Syntax: syntax}
	statement := "SELECT current_database(), version(), extract(epoch FROM clock_timestamp()), pg_is_in_recovery()::int"
	if syntax == MySQL {
		statement = "SELECT DATABASE(), VERSION(), UNIX_TIMESTAMP(NOW(3)), CAST(@@read_only AS char) NOT IN ('0', 'OFF')"
	}

	rows, err := s.query(ctx, 4, statement)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 {
		return nil, errReply
	}
	seconds, err := strconv.ParseFloat(rows[0][2].String, 64)
	if err != nil {
		return nil, errReply
	}

	s.database = rows[0][0].String
	s.isMariaDB = strings.Contains(rows[0][1].String, "MariaDB")
	s.isReadOnly = rows[0][3].String == "1"
	s.skew = time.Until(time.UnixMilli(int64(seconds * 1000)))
	return s, nil
}

// tables returns the base tables that may have locks, or that key may name.
func (s *session) tables(ctx context.Context, key string) ([]*table, error) {
	if s.Syntax == MySQL {
		return s.mysqlTables(ctx, key)
	}
	return s.postgresTables(ctx, key)
}

// postgresTables reads pg_catalog, since information_schema hides the tables that the user may not read.
// It asks for the privileges, so that a monitoring role does not fill the server's log with errors. pg_get_expr gets no
// table, which it would lock, so the expressions that refer to other columns are left out.
func (s *session) postgresTables(ctx context.Context, key string) ([]*table, error) {
	wanted := "c.relname ~* '" + anyLockWord + "' " +
		"OR c.oid IN (SELECT attrelid FROM pg_attribute WHERE attname ~* '" + anyLockWord + "')"
	if key != "" {
		wanted = "strpos(lower(" + s.text(key) + "), lower(c.relname::text)) > 0"
	}
	rows, err := s.query(ctx, 9, `SELECT n.nspname, c.relname, a.attname, coalesce(base.typname, t.typname), (a.attnum = ANY (k.conkey))::int,
  (NOT a.attnotnull AND NOT t.typnotnull)::int, pg_get_expr(d.adbin, 0),
  (has_schema_privilege(n.oid, 'USAGE') AND has_column_privilege(c.oid, a.attnum, 'SELECT'))::int, row_security_active(c.oid)::int
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
  JOIN pg_type t ON t.oid = a.atttypid LEFT JOIN pg_type base ON base.oid = t.typbasetype
  LEFT JOIN pg_constraint k ON k.conrelid = c.oid AND k.contype = 'p'
  LEFT JOIN pg_attrdef d ON d.adrelid = c.oid AND d.adnum = a.attnum AND strpos(d.adbin::text, '{VAR ') = 0
WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND n.nspname !~ '^(pg_|information_schema$)' AND (`+wanted+`)
ORDER BY 1, 2, a.attnum`)

	var tables []*table
	for _, row := range rows {
		if len(tables) == 0 || tables[len(tables)-1].id() != idOf(row) {
			tables = append(tables, &table{
				schema:      row[0].String,
				name:        row[1].String,
				rowSecurity: row[8].String == "1",
			})
		}
		t := tables[len(tables)-1]
		c := columnOf(row)
		c.denied = row[7].String != "1"
		t.columns = append(t.columns, c)
	}
	return tables, err
}

// mysqlTables joins in the client, since MariaDB would build one of these views again for each row of the other.
func (s *session) mysqlTables(ctx context.Context, key string) ([]*table, error) {
	scope := "table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')"
	if s.database != "" {
		scope = "table_schema = " + s.text(s.database)
		schema, _, qualified := strings.Cut(key, "/")
		if qualified && schema != s.database {
			scope = "table_schema IN (" + s.text(s.database) + ", " + s.text(schema) + ")"
		}
	}

	names, err := s.query(ctx, 3, "SELECT table_schema, table_name, engine FROM information_schema.tables "+
		"WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND "+scope+" ORDER BY 1, 2")
	if err != nil {
		return nil, err
	}
	tables := make([]*table, len(names))
	byID := make(map[tableID]*table, len(names))
	for i, row := range names {
		blocksWriters := slices.Contains([]string{"MyISAM", "Aria", "MEMORY"}, row[2].String)
		tables[i] = &table{schema: row[0].String, name: row[1].String, blocksWriters: blocksWriters}
		byID[idOf(row)] = tables[i]
	}

	rows, err := s.query(ctx, 7, "SELECT table_schema, table_name, column_name, data_type, "+
		"column_key = 'PRI', is_nullable = 'YES', "+
		"LEFT(column_default, 40) FROM information_schema.columns WHERE "+scope+" ORDER BY ordinal_position")
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		t := byID[idOf(row)]
		if t != nil {
			t.columns = append(t.columns, columnOf(row))
		}
	}

	rows, err = s.query(ctx, 2, "SELECT DISTINCT table_schema, table_name "+
		"FROM information_schema.column_privileges WHERE "+scope+
		" AND grantee = CONCAT('''', REPLACE(CURRENT_USER(), '@', '''@'''), '''')")
	for _, row := range rows {
		t := byID[idOf(row)]
		if t != nil {
			t.partial = true
		}
	}
	return slices.DeleteFunc(tables, func(t *table) bool { return len(t.columns) == 0 }), err
}

type tableID struct{ schema, name string }

func (t *table) id() tableID { return tableID{t.schema, t.name} }

func idOf(row []value) tableID { return tableID{row[0].String, row[1].String} }

const (
	nullDefault pattern = `^NULL(::.*)?$`
	zeroDefault pattern = `^'?(0(\.0*)?)?'?(::.*)?$`
)

// columnOf reads the fields that both catalogs have: name, type, primary key, nullable and default.
func columnOf(row []value) *column {
	c := newColumn(row[2].String, row[3].String)
	c.primary = row[4].String == "1"
	c.nullable = row[5].String == "1"
	switch {
	case !row[6].Valid || nullDefault.match(row[6].String):
	case zeroDefault.match(row[6].String):
		c.initial = initialZero
	default:
		c.initial = initialOther
	}
	return c
}
