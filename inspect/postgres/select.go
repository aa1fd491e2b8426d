package postgres

import (
	"context"
	"database/sql"
	"errors"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"dlock/inspect/evidence"
)

// selectSettings last for one transaction, since a pooler would pass those of a session on to other clients.
// Without row_security, a policy fails the query instead of hiding rows.
const selectSettings = ownQuery + `select pg_catalog.set_config(name, setting, true) from (values
  ('transaction_read_only', 'on'), ('lock_timeout', '10ms'), ('statement_timeout', $1), ('max_parallel_workers_per_gather', '0'),
  ('row_security', 'off'), ('search_path', 'pg_catalog, pg_temp'), ('DateStyle', 'ISO'), ('TimeZone', 'UTC'), ('extra_float_digits', '3')) s(name, setting)`

// Select reads an application's table for dlock why, and returns the values as text. The query and its
// settings are one implicit transaction, which the server ends without waiting for dlock, so that it
// cannot stay open and block a migration.
func (s *server) Select(ctx context.Context, query string) ([][]sql.NullString, error) {
	ctx, done, err := s.acquireConn(ctx)
	if err != nil {
		return nil, failure(err)
	}
	defer done()

	rows, err := s.selectOnce(ctx, query)
	wasClosed := err != nil && s.conn != nil && s.conn.IsClosed() // as by idle_session_timeout
	if wasClosed && failure(err).Cause != evidence.TimedOut {
		rows, err = s.selectOnce(ctx, query)
	}
	if err != nil {
		return nil, selectFailure(err)
	}
	return rows, nil
}

func (s *server) selectOnce(ctx context.Context, query string) (rows [][]sql.NullString, err error) {
	if s.conn == nil || s.conn.IsClosed() {
		s.disconnect()
		if s.conn, err = s.connect(ctx); err != nil {
			return nil, err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, 2*s.Timeout) // the server stops the query first
	defer cancel()
	var batch pgconn.Batch
	timeout := strconv.AppendInt(nil, max(1, s.Timeout.Milliseconds()), 10)
	batch.ExecParams(selectSettings, [][]byte{timeout}, nil, nil, nil)
	batch.ExecParams(ownQuery+query, nil, nil, nil, nil)
	results, err := s.conn.PgConn().ExecBatch(ctx, &batch).ReadAll()
	if err != nil || len(results) < 2 {
		return nil, err
	}

	for _, fields := range results[1].Rows {
		row := make([]sql.NullString, len(fields))
		for i, field := range fields {
			row[i] = sql.NullString{String: string(field), Valid: field != nil}
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func selectFailure(err error) *evidence.Failure {
	e, isReply := errors.AsType[*pgconn.PgError](err)
	switch {
	case isReply && e.Code == "55P03":
		return &evidence.Failure{
			Cause: evidence.OtherCause,
			Text:  "a statement such as ALTER holds or awaits its table lock",
		}
	case isReply && e.Code == "57014":
		return &evidence.Failure{Cause: evidence.TimedOut, Text: "timed out"}
	}
	return failure(err)
}
