// Package mysql inspects the locks of a MySQL or MariaDB server: named locks, and the rows and tables that a
// client waits for. It never writes and releases nothing, since KILL cannot check that its session still
// holds the lock. See docs/stores.md.
// Its Go API is for dlock itself, and may change in any release.
//
// sources.go decides which of a server's tables are read, and advice.go tells the user how to free a lock. The
// rules that also apply to PostgreSQL are in package sqlstore.
package mysql

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/sqlstore"
	"dlock/inspect/store"
)

type server struct {
	target
	lifetime context.Context
	stop     context.CancelFunc
	awaited  atomic.Pointer[[]awaitedLock]

	// turn is a mutex for the fields below, as a channel so that a wait can be cancelled.
	turn    chan struct{}
	conn    *conn
	sources sources
	last    *catalog // of the previous poll on this connection
	// tlsFailure is repeated without a connection until tlsRetry. The server counts each aborted handshake, and
	// blocks the client's whole host after max_connect_errors.
	tlsFailure         error
	tlsSince, tlsRetry time.Time
}

// Open is the [access.Opener] of mysql:// and mariadb:// URLs. It ignores the scheme, which may name a driver.
func Open(url string, o access.Options) (access.Server, error) {
	t, err := parse(url, o)
	if err != nil {
		return nil, err
	}
	s := &server{target: t, turn: make(chan struct{}, 1)}
	s.awaited.Store(new([]awaitedLock))
	s.lifetime, s.stop = context.WithCancel(context.Background())
	return s, nil
}

func (s *server) Describe() store.Description {
	return store.Description{Name: "n1", Addr: s.addr(), Timeout: s.Timeout, Store: dialect.MySQL}
}

func (s *server) Release(context.Context, evidence.Action) (dialect.Effect, error) {
	if s.ReadOnly {
		return 0, access.ErrReadOnly
	}
	return 0, &evidence.Failure{Cause: evidence.Denied, Text: "dlock does not write to MySQL", Unsent: true}
}

func (s *server) Look(ctx context.Context, r store.Request) store.Report {
	c, err := s.poll(ctx, r)
	if err != nil {
		return store.Report{Err: evidence.FailureOf(err)}
	}

	locks := c.locks()
	s.awaited.Store(new(c.awaited(locks)))
	for _, l := range c.oldTransactions() {
		if sqlstore.ListsTransaction(r, l.key) {
			locks.add(*l)
		}
	}
	samples := s.samplesOf(c, locks, r)

	trip := &evidence.Trip{Sent: c.asked, Received: store.Now()}
	report := r.AnswerFrom(samples, trip)
	for i, q := range report.Answers {
		// Earlier polls have not asked for this name, so the lock may have been held long before a waiter revealed it.
		if !q.Known && c.namedHolders[c.lockName(q.Key)] != 0 {
			one := samples[q.Key]
			one.Asked = trip
			one.Read = trip
			report.Answers[i].Before = evidence.Sample{}
			report.Answers[i].Sample = one.Succeeds(evidence.Sample{})
		}
	}

	report.Facts = c.facts()
	report.Commands = c.queries
	report.RTT = evidence.Known(2 * c.clock.Slack)
	return report
}

// samplesOf returns the sample of each lock by its key, and by the other names that the request has for it.
func (s *server) samplesOf(c *catalog, locks lockSet, r store.Request) map[string]evidence.Sample {
	samples := make(map[string]evidence.Sample)
	for key, l := range locks {
		samples[key] = c.listing(l).Sample(key)
	}
	for _, name := range namesIn(r) {
		one, isHeld := samples[c.lockName(name)]
		if isHeld {
			samples[name] = one
		}
	}
	for _, l := range locks {
		s.addShortNames(samples, l, r)
		if l.isUnnamed && (len(l.holders) > 0 || c.isLong(l.waitingSince())) {
			markRowsUnknown(samples, l, r)
		}
	}
	return samples
}

// addShortNames lets a user who knows only a table's name ask for its lock. A glob would list the lock
// twice, so only exact names count.
func (s *server) addShortNames(samples map[string]evidence.Sample, l *lock, r store.Request) {
	if l.kind != dialect.Table {
		return
	}
	names := []string{l.table.schema + "/" + l.table.name, l.table.schema + "." + l.table.name}
	if l.table.schema == s.config.DBName {
		names = append(names, l.table.name)
	}
	for _, name := range names {
		_, isTaken := samples[name]
		if !isTaken && slices.Contains(namesIn(r), name) {
			samples[name] = samples[l.key]
		}
	}
}

// markRowsUnknown keeps the rows that a user asks for from counting as free, since any of them may be the unnamed one.
func markRowsUnknown(samples map[string]evidence.Sample, unnamed *lock, r store.Request) {
	for _, name := range namesIn(r) {
		_, isListed := samples[name]
		wasDecided := func(q store.Question) bool {
			return q.Key == name && q.Known && q.Before.Presence != evidence.Forbidden
		}
		if !isListed && strings.HasPrefix(name, unnamed.table.rowKey("")) && !slices.ContainsFunc(r.About, wasDecided) {
			reason := "it may be the row that clients wait for, which the server does not name; see " + unnamed.key
			samples[name] = evidence.Sample{Presence: evidence.Forbidden, Reading: &evidence.Reading{Err: reason}}
		}
	}
}

// namesIn returns the keys that a request names exactly.
func namesIn(r store.Request) (names []string) {
	for _, q := range r.About {
		names = append(names, q.Key)
	}
	if r.Find != nil {
		hasWildcard := func(glob string) bool { return strings.ContainsAny(glob, `*?[\`) }
		names = append(names, slices.DeleteFunc(slices.Clone(r.Find.Match), hasWildcard)...)
	}
	return names
}

// poll waits for the connection and reads the catalog. Close cancels it.
func (s *server) poll(ctx context.Context, r store.Request) (*catalog, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.lifetime, cancel)()
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if err := s.lifetime.Err(); err != nil {
		return nil, err
	}

	s.login.AllowRetry(r)
	isReused := s.conn != nil
	names := namesIn(r)
	if r.Find != nil && r.Find.Discover {
		names = slices.AppendSeq(names, maps.Keys(migrationLocks(s.config.DBName)))
	}

	c, err := s.read(ctx, names)
	mayRetry := isReused && ctx.Err() == nil
	if err != nil && mayRetry && evidence.FailureOf(err).Cause == evidence.Unreachable {
		return s.read(ctx, names) // the server has closed the connection meanwhile, as after wait_timeout
	}
	return c, err
}

func (s *server) read(ctx context.Context, names []string) (_ *catalog, err error) {
	if s.conn == nil {
		if err := s.reconnect(ctx); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	if s.last, err = readCatalog(ctx, s.conn, s.sources, s.last, *s.awaited.Load(), names); err != nil {
		return nil, s.disconnect(err)
	}
	return s.last, nil
}

func (s *server) reconnect(ctx context.Context) (err error) {
	if time.Now().Before(s.tlsRetry) {
		return s.tlsFailure
	}
	if s.conn, err = s.connect(ctx); err != nil {
		s.delayAfterTLSFailure(err)
		return err
	}
	s.tlsFailure = nil
	ctx, cancel := context.WithTimeout(ctx, s.DialTimeout)
	defer cancel()
	if s.sources, err = findSources(ctx, s.conn); err != nil {
		return s.disconnect(err)
	}
	return nil
}

// delayAfterTLSFailure doubles the time between attempts.
func (s *server) delayAfterTLSFailure(err error) {
	_, isAborted := errors.AsType[abortedHandshake](err)
	if !isAborted {
		return
	}
	now := time.Now()
	if s.tlsFailure == nil {
		s.tlsSince = now
	}
	s.tlsFailure = err
	s.tlsRetry = now.Add(max(time.Second, now.Sub(s.tlsSince)))
}

// disconnect closes the connection after an error, which it classifies.
func (s *server) disconnect(err error) error {
	failure := s.conn.failure(err)
	s.conn.close()
	s.conn = nil
	s.last = nil
	return failure
}

func (s *server) Close() {
	s.stop()
	s.turn <- struct{}{}
	if s.conn != nil {
		s.conn.close()
		s.conn = nil
	}
	<-s.turn
}
