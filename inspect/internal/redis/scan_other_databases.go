package redis

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/stall"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// maxDatabases bounds how many databases of one server are considered.
const maxDatabases = 256

// readDatabase parses a line of INFO such as db1:keys=20,expires=20,avg_ttl=9000.
func readDatabase(name, value string) (evidence.Database, bool) {
	number, ok1 := strings.CutPrefix(name, "db")
	first, _, _ := strings.Cut(value, ",")
	count, ok2 := strings.CutPrefix(first, "keys=")
	if !ok1 || !ok2 {
		return evidence.Database{}, false
	}
	n, err1 := strconv.ParseUint(number, 10, 31)
	keys, err2 := strconv.ParseUint(count, 10, 40)
	return evidence.Database{Number: int(n), Keys: int64(keys)}, err1 == nil && err2 == nil && keys > 0
}

// keyCount is the size of the inspected database, 0 if it is not known.
func (srv *server) keyCount() int64 { return keysIn(srv.known(), srv.node.DB()) }

func keysIn(f evidence.Facts, number int) int64 {
	if all := f.Databases; all != nil {
		for _, db := range *all {
			if db.Number == number {
				return db.Keys
			}
		}
	}
	return 0
}

// otherDatabases lists the other databases that have keys, the smallest first.
func (srv *server) otherDatabases() []evidence.Database {
	f := srv.known()
	if f.Databases == nil || f.Cluster {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(*f.Databases), func(db evidence.Database) bool {
		return db.Number == srv.node.DB()
	})
	slices.SortStableFunc(others, func(a, b evidence.Database) int { return cmp.Compare(a.Keys, b.Keys) })
	return others
}

// inDatabase sends commands to a database. n must not be the inspected node: its
// connections also carry releases, and must never be left in another database.
func inDatabase(ctx context.Context, n *node.Node, db int, commands ...[]any) ([]*redis.Cmd, error) {
	pipe := n.Client().Pipeline()
	selected := pipe.Do(ctx, "select", db)
	replies := make([]*redis.Cmd, len(commands))
	for i, args := range commands {
		replies[i] = pipe.Do(ctx, args...)
	}
	_, err := pipe.Exec(ctx)
	if err != nil && slices.ContainsFunc(replies, func(c *redis.Cmd) bool { return c.Err() != nil }) {
		err = nil // the caller finds each command's error in replies
	}
	return replies, cmp.Or(selected.Err(), err)
}

// Locate returns the server's other non-empty databases, each with those of the keys that exist in it (Found). It tests
// the keys with PTTL, which does not reset their idle times.
func (srv *server) Locate(ctx context.Context, keys []string) (found []evidence.Database) {
	others := srv.otherDatabases()
	if len(others) == 0 {
		return nil
	}
	n, err := srv.node.InDatabase(0)
	if err != nil {
		return nil
	}
	defer func() { _ = n.Close() }()

	for _, db := range others {
		for some := range slices.Chunk(keys, chunk) {
			commands := make([][]any, len(some))
			for i, key := range some {
				commands[i] = []any{"pttl", key}
			}
			replies, err := inDatabase(ctx, n, db.Number, commands...)
			if err != nil {
				return found
			}
			for i, reply := range replies {
				if ms, err := reply.Int64(); err == nil && ms >= -1 {
					db.Found = append(db.Found, some[i])
				}
			}
		}
		found = append(found, db)
	}
	return found
}

// databaseCounter counts the locks of the other databases by their names. It reads no key, so idle times stay as they
// are.
type databaseCounter struct {
	mu     sync.Mutex
	node   *node.Node      // nil before the first scan
	done   <-chan struct{} // the Done channel of the context whose end closes node
	scans  map[int]*databaseScan
	retry  time.Time     // when to try again after a failure
	denied bool          // the server has rejected a command, so counting stops until the caller asks for a retry
	rtt    time.Duration // the shortest round trip
	costs  stall.ScanCosts
}

// databaseScan is the state of one database's scan.
type databaseScan struct {
	pass
	keys        int64 // the number of keys in the database
	found, last int   // the locks in this pass, and in the last complete pass
	complete    bool
	due         time.Time
}

// countOthers continues the scans of the other databases within a limit, and returns the server time that they took. It
// stores the numbers of locks in s.Databases. A failure only leaves those numbers unknown.
func (srv *server) countOthers(
	ctx context.Context, s *scanState, f *store.Find, limit store.Limit, retry bool,
) (spent time.Duration) {
	c := &srv.counter
	others := srv.otherDatabases()
	start := srv.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if retry {
		c.retry = time.Time{}
		c.denied = false
	}

	failed := func() bool { return c.denied || start.Before(c.retry) }
	hasTimeLeft := func() bool { return spent < limit.Server && srv.Now().Sub(start) < limit.Wall }
	scans := make(map[int]*databaseScan, len(others))
	for i := range others {
		db := &others[i]
		one := cmp.Or(c.scans[db.Number], new(databaseScan))
		one.keys = db.Keys
		scans[db.Number] = one
		for !failed() && !start.Before(one.due) && hasTimeLeft() {
			took, err := srv.countPage(ctx, s.pacer, f, db.Number, one)
			spent += took
			if err != nil {
				kind := node.Classify(err)
				c.retry = start.Add(factsAge)
				c.denied = kind == node.Forbidden || kind == node.Refused
				c.scans = nil
				*one = databaseScan{}
			}
		}
		db.Locks = max(one.found, one.last)
		db.Scanned = one.complete && !failed()
		s.Counting = s.Counting || !one.complete && !failed()
	}

	c.scans = scans
	s.Databases = &others
	return spent
}

// connectCounter opens the counter's connection if it has none, and measures its round trip.
func (srv *server) connectCounter(ctx context.Context, db int) error {
	c := &srv.counter
	if c.node == nil || c.done != ctx.Done() {
		n, err := srv.node.InDatabase(0)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = n.Close() })
		c.node = n
		c.done = ctx.Done()
	}
	if c.rtt > 0 {
		return nil
	}
	// The first round trip connects, and the second one measures the network.
	for range 2 {
		sent := srv.Now()
		if _, err := inDatabase(ctx, c.node, db); err != nil {
			return err
		}
		c.rtt = srv.Now().Sub(sent)
	}
	return nil
}

// countPage counts the locks on the next page of a database, and returns the server time that it took.
func (srv *server) countPage(
	ctx context.Context, pace *pacer, f *store.Find, db int, one *databaseScan,
) (time.Duration, error) {
	if err := srv.connectCounter(ctx, db); err != nil {
		return 0, err
	}
	globs := slices.DeleteFunc(slices.Clone(f.Match), func(glob string) bool { return glob == allNames })
	anyName := f.Survey || f.Discover || len(globs) < len(f.Match)
	one.match(countingPattern(pace.link(), globs, anyName, one.keys))
	fetched, err := srv.fetchOtherPage(ctx, db, pace.request(&one.pass))
	if err != nil {
		return 0, err
	}

	for _, name := range fetched.names {
		if srv.namedLikeLock(name, globs, anyName) {
			one.found++
		}
	}
	pace.measure(fetched)
	one.advance(fetched)
	if !one.running {
		rest := max(f.Interval, time.Duration(float64(one.spent)/f.Budget))
		*one = databaseScan{last: one.found, complete: true, due: srv.Now().Add(rest)}
	}
	return fetched.server, nil
}

func (srv *server) fetchOtherPage(ctx context.Context, db int, request pageRequest) (*page, error) {
	c := &srv.counter
	stalls := stall.StartMeter(srv.Now)
	defer stalls.Stop()
	sent := srv.Now()
	replies, err := inDatabase(ctx, c.node, db, request.commands()...)
	if err != nil {
		return nil, err
	}
	roundTrip := srv.Now().Sub(sent)
	c.rtt = min(c.rtt, roundTrip)
	fetched, err := request.read(replies, roundTrip, c.rtt)
	if err == nil && !fetched.timed {
		fetched.server = max(pageFloor, c.costs.Charge(fetched.server, stalls.Take()))
	}
	return fetched, err
}

func (srv *server) namedLikeLock(name string, globs []string, anyName bool) bool {
	of := &srv.of.libraries
	if !dialect.MatchesAny(globs, name) {
		return anyName && of.Suggests(name)
	}
	_, companion := of.Place(name)
	return !companion && !dialect.MatchesData(of.Data, name)
}
