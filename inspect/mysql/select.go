package mysql

import (
	"context"
	"database/sql"

	"dlock/inspect/evidence"
)

const lockWaitTimeout = 1205

// Select reads an application's table for dlock why, and returns the values as text.
func (s *server) Select(ctx context.Context, query string) ([][]sql.NullString, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.lifetime, cancel)()
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, evidence.FailureOf(ctx.Err())
	}

	isReused := s.conn != nil
	rows, err := s.selectOnce(ctx, query)
	// The server may have closed the connection meanwhile, as after wait_timeout.
	mayRetry := isReused && ctx.Err() == nil
	if err != nil && mayRetry && evidence.FailureOf(err).Cause == evidence.Unreachable {
		return s.selectOnce(ctx, query)
	}
	return rows, err
}

func (s *server) selectOnce(ctx context.Context, query string) (rows [][]sql.NullString, err error) {
	if s.conn == nil {
		if s.conn, err = s.connect(ctx); err != nil {
			return nil, err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, 2*s.Timeout) // the server stops the query first
	defer cancel()
	rows, err = s.conn.selectText(ctx, ownQuery+query)
	switch {
	case err == nil:
		return rows, nil
	case errorNumber(err) == lockWaitTimeout:
		return nil, &evidence.Failure{
			Cause: evidence.OtherCause,
			Text:  "a statement such as ALTER holds or awaits its table lock",
		}
	case errorNumber(err) != 0:
		return nil, s.conn.failure(err)
	}
	return nil, s.disconnect(err)
}

func (c *conn) selectText(ctx context.Context, query string) (all [][]sql.NullString, err error) {
	rows, err := c.QueryContext(ctx, query)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }()
	names, err := rows.Columns()
	if err != nil {
		return nil, err
	}

	for rows.Next() {
		row := make([]sql.NullString, len(names))
		targets := make([]any, len(names))
		for i := range row {
			targets[i] = &row[i]
		}
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, rows.Err()
}
