// Package postgres inspects the locks of a PostgreSQL server: advisory locks, and the tables, rows
// and transactions that a client waits for. A poll only reads the catalog. A release terminates the
// holder's session, since one session cannot release another's lock. See docs/stores.md.
// Its Go API is for dlock itself, and may change in any release.
package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// server uses one connection, since an overloaded database is short of them.
type server struct {
	target
	// turn is a mutex for the fields below, as a channel so that a wait can be cancelled.
	turn  chan struct{}
	conn  *pgx.Conn
	ended map[sessionID]guard // the sessions that we have ended, and for which lock
	// released has the keys that a release was sent for, see markUnknown.
	released  map[string]bool
	awaited   []lock // see catalog.earlier
	firstSeen firstSeen

	lifetime context.Context
	stop     context.CancelFunc
}

// Open is the [access.Opener] of postgres:// URLs.
func Open(url string, o access.Options) (access.Server, error) {
	t, err := parse(url, o)
	if err != nil {
		return nil, err
	}
	s := &server{
		target:   t,
		turn:     make(chan struct{}, 1),
		ended:    make(map[sessionID]guard),
		released: make(map[string]bool),
	}
	s.lifetime, s.stop = context.WithCancel(context.Background())
	return s, nil
}

func (s *server) Describe() store.Description {
	return store.Description{Name: "n1", Addr: s.addr, Timeout: s.Timeout, Store: dialect.Postgres}
}

func (s *server) Look(ctx context.Context, r store.Request) store.Report {
	ctx, done, err := s.acquireConn(ctx)
	if err != nil {
		return store.Report{Err: failure(err)}
	}
	defer done()

	s.login.AllowRetry(r)
	var c *catalog
	if err := s.read(ctx, func(ctx context.Context) (err error) {
		c, err = readCatalog(ctx, s.conn)
		return err
	}); err != nil {
		return store.Report{Err: failure(err)}
	}

	s.firstSeen = c.ageHiddenTransactions(s.firstSeen)
	c.earlier = s.awaited
	locks := c.locks()
	s.awaited = c.awaited(locks)
	locks = append(locks, c.oldTransactions(r)...)

	samples := c.samplesOf(locks, r)
	if c.standby {
		s.markUnknown(samples, r.About)
	}

	report := r.AnswerFrom(samples, &evidence.Trip{Sent: c.asked, Received: store.Now()})
	report.Facts = c.facts()
	report.Commands = c.queries
	report.RTT = evidence.Known(2 * c.clock.Slack)
	return report
}

// samplesOf returns the sample of each lock by its key, and by the short names that the request may mean.
func (c *catalog) samplesOf(locks []*lock, r store.Request) map[string]evidence.Sample {
	samples := make(map[string]evidence.Sample)
	for _, l := range locks {
		one := c.listing(l).Sample(l.key)
		samples[l.key] = one
		shorts := l.aliases
		if l.number != "" {
			shorts = []string{l.number}
		}
		for _, short := range shorts {
			// A user may know only the number or the table, from a log.
			if name := l.database + "/" + short; named(r, name) {
				samples[name] = one
			}
			if l.database == c.database && named(r, short) {
				samples[short] = one
			}
		}
	}
	return samples
}

// named reports whether a request may mean a lock by its short name. A glob does not, or
// it would list the lock twice.
func named(r store.Request, name string) bool {
	return r.Find == nil || slices.Contains(r.Find.Match, name)
}

const onStandby = "the server is a standby, so the lock's state on the primary is unknown; connect to the primary"

// markUnknown keeps a standby from reporting a lock of its primary as free. A lock that
// was seen on this server itself can be seen to end.
func (s *server) markUnknown(samples map[string]evidence.Sample, about []store.Question) {
	for _, q := range about {
		_, held := samples[q.Key]
		seen := q.Known && q.Before.Presence != evidence.Forbidden
		if !held && !seen && !s.released[q.Key] {
			samples[q.Key] = evidence.Sample{Presence: evidence.Forbidden, Reading: &evidence.Reading{Err: onStandby}}
		}
	}
}

// acquireConn waits until the connection is free. Close also cancels the returned context.
func (s *server) acquireConn(ctx context.Context) (_ context.Context, done func(), err error) {
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
	if err := s.lifetime.Err(); err != nil {
		<-s.turn
		return nil, nil, err
	}

	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.lifetime, cancel)
	return ctx, func() {
		stop()
		cancel()
		<-s.turn
	}, nil
}

// read runs queries that change nothing. They are tried once more on a fresh connection if
// the old one was closed meanwhile, as by idle_session_timeout.
func (s *server) read(ctx context.Context, queries func(context.Context) error) (err error) {
	fresh := s.conn == nil || s.conn.IsClosed()
	if fresh {
		s.disconnect()
		if s.conn, err = s.connect(ctx); err != nil {
			return err
		}
	}

	limited, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	err = queries(limited)
	wasClosed := err != nil && !fresh && s.conn.IsClosed()
	if wasClosed && limited.Err() == nil {
		return s.read(ctx, queries)
	}
	return err
}

func (s *server) disconnect() {
	if s.conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.Timeout)
	defer cancel()
	_ = s.conn.Close(ctx)
	_ = s.conn.PgConn().Conn().Close() // pgx would wait long for a server that hangs
	s.conn = nil
}

func (s *server) Close() {
	s.stop()
	s.turn <- struct{}{}
	s.disconnect()
	<-s.turn
}
