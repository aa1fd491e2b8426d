package mysql

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect/access"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/testdata/mysqltest"
)

const (
	process           = "PROCESS ON *.*"
	performanceSchema = "SELECT ON performance_schema.*"
)

func open(t *testing.T, url string) *server {
	t.Helper()
	s, err := Open(url, access.Options{Timeout: patient})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s.(*server)
}

// pollTurns keeps the polls of parallel tests apart, which together would freeze InnoDB's tables.
var pollTurns = map[bool]*sync.Mutex{false: {}, true: {}}

// view is what a poll has found, as it would be reported if nothing changed for a minute.
type view struct {
	*catalog
	listings map[string]*evidence.Listing
}

// await polls until a lock has so many waiters.
func await(t *testing.T, d *mysqltest.Database, s *server, key string, waiters int, names ...string) (v view) {
	t.Helper()
	labtest.Eventually(t, fmt.Sprintf("%d waiters for %s", waiters, key), func() bool {
		turn := pollTurns[d.Flavor == mysqltest.MariaDB]
		turn.Lock()
		defer turn.Unlock()
		time.Sleep(innoDBCacheIdle)
		c, err := s.poll(t.Context(), store.Request{Find: &store.Find{Match: names, Discover: true}})
		if err != nil {
			t.Fatal(err)
		}
		later := *c
		locks := later.locks()
		later.clock.Server = c.clock.Server.Add(time.Minute)
		v = view{&later, make(map[string]*evidence.Listing)}
		for key, l := range locks {
			slices.SortFunc(l.holders, later.byBlame)
			v.listings[key] = later.listing(l)
		}
		return v.listings[key] != nil && v.listings[key].Extra.Waiting == waiters
	})
	return v
}

// check compares a lock's holders, its gravest finding, and the session that its KILL statement names, which is nil for none.
func check(t *testing.T, l *evidence.Listing, finding string, kill *mysqltest.Session, holders ...*mysqltest.Session) {
	t.Helper()
	var got, want []string
	for _, h := range l.Holders {
		id, _, _ := strings.Cut(h.Token, "/")
		got = append(got, id)
	}
	for _, h := range holders {
		want = append(want, fmt.Sprint(h.ID))
	}
	found := ""
	for _, r := range l.Remarks {
		found = r.Severity + " " + r.ID
	}
	killsRightly := !strings.Contains(l.Refusal, "KILL")
	if kill != nil {
		killsRightly = strings.Contains(l.Refusal, fmt.Sprintf("KILL %d ", kill.ID))
	}
	if !slices.Equal(got, want) || found != finding || !killsRightly || l.Anonymous != (len(holders) == 0) {
		t.Errorf("holders %v, finding %q, %q; want %v, %q, and a KILL: %t", got, found, l.Refusal, want, finding, kill != nil)
	}
}

func remarkOf(f evidence.Facts, id string) string {
	for _, r := range *f.Remarks {
		if r.ID == id {
			return r.Text + " " + r.Advice
		}
	}
	return ""
}

const (
	createRows = "CREATE TABLE invoices (id int PRIMARY KEY, email varchar(20) UNIQUE, total int)"
	insertRows = "INSERT INTO invoices VALUES (1, 'ann@example.org', 0), (2, 'bob@example.org', 0)"
	waitLong   = "SET innodb_lock_wait_timeout = 600"
)

func TestAnIdleHolderOfANamedLockIsNoAlarm(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		name := d.Name + `'s \ é`
		holder := d.Session("DO GET_LOCK(" + quote(name) + ", 0)")
		acquired := d.Session().Start("SELECT GET_LOCK(" + quote(name) + ", 600)")
		for _, url := range []string{d.URL(), d.UserURL(process)} {
			check(t, await(t, d, open(t, url), name, 1).listings[name], "medium idle-holder", holder, holder)
		}
		d.Exec(fmt.Sprint("KILL ", holder.ID))
		if err := <-acquired; err != nil {
			t.Error(err)
		}
	})
}

func TestANamedLockWithoutWaiters(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		name := d.Name + "-Lonely"
		d.Session("DO GET_LOCK('" + name + "', 0)")
		// The server rejects the other names, which must not fail the poll.
		about := []store.Question{{Key: name}, {Key: d.Name}, {Key: strings.Repeat("x", 200)}, {Key: "\xff"}, {Key: "🔒"}, {Key: ""}}
		for url, isListed := range map[string]bool{d.URL(): d.Flavor == mysqltest.MySQL, d.UserURL(process): false} {
			r := open(t, url).Look(t.Context(), store.Request{About: slices.Clone(about), Passed: time.Now()})
			if r.Err != nil || r.Answers[0].Sample.Presence != evidence.Present || r.Answers[1].Sample.Presence == evidence.Present {
				t.Fatalf("%+v", r)
			}
			wasFree := r.Answers[0].Before.Asked != nil
			if wasFree != isListed {
				t.Errorf("listed: %t, but known to have been free at the previous poll: %t", isListed, wasFree)
			}
			unlisted := remarkOf(r.Facts, evidence.FindingUnlistedLocks)
			if isListed != (unlisted == "") || !isListed && !strings.Contains(unlisted, "performance_schema") {
				t.Errorf("listed: %t, but %q", isListed, unlisted)
			}
		}
	})
}

func TestAWaiterWhoseStatementHidesTheName(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		holder := d.Session("DO GET_LOCK('" + d.Name + "', 0)")
		d.Session("SET @name = '" + d.Name + "'").Start("SELECT GET_LOCK(@name, 600)")
		v := await(t, d, open(t, d.UserURL(process)), unnamedKey, 1, d.Name)
		check(t, v.listings[unnamedKey], "low waiting", nil)
		check(t, v.listings[d.Name], "", holder, holder)
		if v.listings[d.Name].Extra.WaitingKnown {
			t.Error("the lock is said to have no waiters")
		}
	})
}

func TestAChainFromAnAlterToAnIdleTransaction(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) { testChain(t, d, d.Flavor == mysqltest.MySQL) })
}

func testChain(t *testing.T, d *mysqltest.Database, namesTableHolders bool) {
	d.Exec(createRows, insertRows, "CREATE TABLE orders (id int)", "CREATE TABLE other (id int)")
	row, table := d.Name+"/invoices:1", d.Name+"/table:orders"
	s := open(t, d.UserURL(process, performanceSchema))
	bystander := d.Session("BEGIN", "SELECT * FROM other")
	root := d.Session("BEGIN", "UPDATE invoices SET total = 5 WHERE id = 1")
	middle := d.Session(waitLong, "BEGIN", "SELECT * FROM orders")
	gotRow := middle.Start("SELECT * FROM invoices WHERE id = 1 AND email <> 'secret' FOR UPDATE")
	await(t, d, s, row, 1)
	d.Session(waitLong).Start("UPDATE invoices SET total = 6 WHERE id = 1")
	alter := d.Session()
	alter.Start("ALTER TABLE `orders` ADD note int")
	await(t, d, s, table, 1)
	d.Session().Start("SELECT * FROM other JOIN orders")
	await(t, d, s, table, 2)

	v := await(t, d, s, row, 2)
	check(t, v.listings[row], "high idle-in-transaction", root, root)
	all := fmt.Sprint(*v.listings[row], *v.listings[table])
	if !strings.Contains(all, "(1 changed row)") || !strings.Contains(all, "ALTER TABLE") || strings.Contains(all, "secret") {
		t.Error(all)
	}
	for _, short := range []string{d.Name + "/orders", d.Name + ".orders", "orders"} {
		r := s.Look(t.Context(), store.Request{About: []store.Question{{Key: short}}})
		if r.Err != nil || r.Answers[0].Sample.Presence != evidence.Present {
			t.Errorf("%s does not name the table's lock: %+v", short, r)
		}
	}
	if namesTableHolders {
		check(t, v.listings[table], "high blocking", root, middle)
	} else {
		check(t, v.listings[table], "high blocking", nil)
		if !strings.Contains(v.listings[table].Refusal, fmt.Sprintf("the ALTER of connection %d ", alter.ID)) {
			t.Error(v.listings[table].Refusal)
		}
		for _, open := range []*mysqltest.Session{bystander, middle} {
			if !slices.ContainsFunc(v.olderTransactions(v.sessions[alter.ID].awaits), func(s *session) bool { return s.id == open.ID }) {
				t.Errorf("the transaction of %d is not listed", open.ID)
			}
		}
	}
	// A time in the wrong zone would be hours off.
	waited := time.Since(v.listings[row].Extra.Waiters[0].Since)
	if waited < 0 || waited > 10*time.Minute {
		t.Errorf("the wait has lasted %v", waited)
	}
	d.Exec(fmt.Sprint("KILL ", root.ID))
	if err := <-gotRow; err != nil {
		t.Error(err)
	}
}

func TestRowsBehindOtherIndexesAndSharedLocks(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		d.Exec(createRows, insertRows)
		s := open(t, d.URL())
		inserter := d.Session("BEGIN", "INSERT INTO invoices VALUES (3, 'eve@example.org', 0)")
		d.Session(waitLong).Start("INSERT INTO invoices VALUES (4, 'eve@example.org', 0)")
		data := map[mysqltest.Flavor]string{mysqltest.MariaDB: "'eve@example.org'", mysqltest.MySQL: "'eve@example.org', 3"}[d.Flavor]
		key := row{"`" + d.Name + "`.`invoices`", "email", data}.lock("").key
		l := await(t, d, s, key, 1).listings[key]
		check(t, l, "high idle-in-transaction", inserter, inserter)
		if strings.Contains(key+fmt.Sprint(*l), "eve@") {
			t.Error(key, *l)
		}

		// The second reader waits only for the writer before it. MariaDB gives both readers the same transaction ID.
		key = d.Name + "/invoices:2"
		reader := d.Session("BEGIN", "SELECT * FROM invoices WHERE id = 2 LOCK IN SHARE MODE")
		d.Session(waitLong).Start("UPDATE invoices SET total = 1 WHERE id = 2")
		await(t, d, s, key, 1)
		d.Session(waitLong, "BEGIN").Start("SELECT * FROM invoices WHERE id = 2 LOCK IN SHARE MODE")
		l = await(t, d, s, key, 2).listings[key]
		if d.Flavor == mysqltest.MySQL {
			check(t, l, "high idle-in-transaction", reader, reader)
		} else {
			check(t, l, "high blocking", nil)
		}
	})
}

func TestRowsOutsideTheBufferPool(t *testing.T) {
	t.Parallel()
	d := mysqltest.Start(t, mysqltest.MariaDB, "--innodb-buffer-pool-size=6M", "--innodb-old-blocks-time=0").NewDatabase(t)
	d.Exec(createRows, insertRows)
	var holders []*mysqltest.Session
	earlier := open(t, d.URL())
	for _, id := range []string{"1", "2"} {
		holders = append(holders, d.Session("BEGIN", "UPDATE invoices SET total = 5 WHERE id = "+id))
		d.Session(waitLong).Start("UPDATE invoices SET total = 6 WHERE id = " + id)
		await(t, d, earlier, d.Name+"/invoices:"+id, 1)
	}
	d.Exec("CREATE TABLE large (id int PRIMARY KEY, filler text)", "INSERT INTO large SELECT seq, REPEAT('x', 2000) FROM seq_1_to_6000")
	var c *catalog
	labtest.Eventually(t, "the eviction of the rows' page", func() bool {
		d.Exec("SELECT SUM(LENGTH(filler)) FROM large")
		time.Sleep(innoDBCacheIdle)
		c, _ = open(t, d.URL()).poll(t.Context(), store.Request{})
		return c != nil && len(c.rows) == 2 && !slices.ContainsFunc(slices.Collect(maps.Values(c.rows)), func(r row) bool { return r.data != "" })
	})
	locks, samples := c.locks(), make(map[string]evidence.Sample)
	for key, l := range locks {
		if len(locks) != 2 || len(l.holders) != 1 || !l.isUnnamed || !strings.HasPrefix(key, d.Name+"/invoices:unknown#") {
			t.Errorf("%d locks, with %+v", len(locks), l)
		}
		markRowsUnknown(samples, l, store.Request{Find: &store.Find{Match: []string{d.Name + "/invoices:1", d.Name + "/large:1"}}})
	}
	if len(samples) != 1 || samples[d.Name+"/invoices:1"].Presence != evidence.Forbidden {
		t.Errorf("only the rows of invoices are unknown: %+v", samples)
	}
	earlier.last.nextRead = time.Time{}
	check(t, await(t, d, earlier, d.Name+"/invoices:2", 1).listings[d.Name+"/invoices:2"], "high idle-in-transaction", holders[1], holders[1])
}

// This test is not parallel, since no row of the shared server is named while it runs.
func TestALargeTransactionIsNamedWithoutReadingItsLocks(t *testing.T) {
	d := mysqltest.Shared(t, mysqltest.MySQL).NewDatabase(t)
	d.Exec("CREATE TABLE large (id int PRIMARY KEY)", "SET cte_max_recursion_depth = 100000",
		fmt.Sprintf("INSERT INTO large WITH RECURSIVE s(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < %d) SELECT n FROM s", maxLockedRows))
	holder := d.Session("BEGIN", "SELECT SUM(id) FROM large FOR UPDATE")
	defer holder.Exec("ROLLBACK")
	for _, id := range []string{"1", "9000"} {
		d.Session(waitLong).Start("DELETE FROM large WHERE id = " + id)
	}
	s, key := open(t, d.URL()), ""
	labtest.Eventually(t, "a lock on the table's rows", func() bool {
		time.Sleep(innoDBCacheIdle)
		c, err := s.poll(t.Context(), store.Request{})
		if err != nil {
			t.Fatal(err)
		}
		for key = range c.locks() {
			if strings.HasPrefix(key, d.Name+"/large:unknown#") {
				return true
			}
		}
		return false
	})
	check(t, await(t, d, s, key, 2).listings[key], "high idle-in-transaction", holder, holder)
	var reads int
	err := holder.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM performance_schema.events_statements_summary_by_digest "+
		"WHERE schema_name = DATABASE() AND digest_text LIKE '%lock_data%'").Scan(&reads)
	if err != nil || reads > 0 {
		t.Errorf("%d reads of data_locks, %v", reads, err)
	}
}

func TestMissingPrivilegesAreNamed(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		r := open(t, d.UserURL()).Look(t.Context(), store.Request{})
		if r.Err != nil || !strings.Contains(r.Facts.Lacks, "GRANT PROCESS ON *.* TO `t") {
			t.Errorf("%v, %q", r.Err, r.Facts.Lacks)
		}
		if d.Flavor == mysqltest.MariaDB {
			return
		}
		d.Exec(createRows, insertRows)
		d.Session("BEGIN", "UPDATE invoices SET total = 5 WHERE id = 1")
		d.Session(waitLong).Start("UPDATE invoices SET total = 6 WHERE id = 1")
		key, s := d.Name+"/invoices:unknown", open(t, d.UserURL(process))
		l := await(t, d, s, key, 1).listings[key]
		check(t, l, "high blocking", nil)
		_, grant, _ := strings.Cut(l.Refusal, "run: ")
		d.Exec(grant)
		d.Exec(fmt.Sprint("KILL ", sessionID(t, s))) // which also shows that a poll reconnects
		await(t, d, s, d.Name+"/invoices:1", 1)
	})
}

func sessionID(t *testing.T, s *server) (id int64) {
	t.Helper()
	if err := s.conn.query(t.Context(), "SELECT CONNECTION_ID()", nil, &id); err != nil {
		t.Fatal(err)
	}
	return id
}

// This test changes the whole server, so it has its own.
func TestMariaDBWithPerformanceSchemaUntilItDies(t *testing.T) {
	t.Parallel()
	d := mysqltest.Start(t, mysqltest.MariaDB, "--default-time-zone=+09:00", "--sql-mode=ANSI,NO_BACKSLASH_ESCAPES",
		"--performance_schema=ON", "--performance_schema_instrument=wait/lock/metadata/sql/mdl=ON").NewDatabase(t)
	testChain(t, d, true)
	holder, s := d.Session("DO GET_LOCK('Lonely', 0)"), open(t, d.URL())
	check(t, await(t, d, s, "Lonely", 0).listings["Lonely"], "", holder, holder)

	d = d.NewDatabase(t)
	d.Exec(createRows, insertRows, "XA START 'x'", "UPDATE invoices SET total = 5 WHERE id = 1", "XA END 'x'", "XA PREPARE 'x'")
	d.Session(waitLong).Start("UPDATE invoices SET total = 6 WHERE id = 1")
	l := await(t, d, s, d.Name+"/invoices:1", 1).listings[d.Name+"/invoices:1"]
	if len(l.Holders) != 1 || !strings.Contains(l.Refusal, "XA RECOVER") {
		t.Errorf("%+v", l)
	}

	d.Kill()
	r := s.Look(t.Context(), store.Request{})
	if r.Err == nil || evidence.FailureOf(r.Err).Cause != evidence.Unreachable {
		t.Errorf("%+v", r)
	}
}

func TestASlowReadOfInnoDBIsReused(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		s := open(t, d.URL())
		first, err := s.poll(t.Context(), store.Request{})
		if err != nil || first.nextRead.Before(first.asked.Add(innoDBCacheIdle)) {
			t.Fatal(first, err)
		}
		first.nextRead = time.Now().Add(time.Hour)
		second, err := s.poll(t.Context(), store.Request{})
		if err != nil || second.nextRead != first.nextRead {
			t.Error(second, err)
		}
	})
}

func TestAReplicaDoesNotShowItsPrimarysLocks(t *testing.T) {
	for _, seesAll := range []bool{true, false} {
		c := &catalog{sources: sources{seesAll: seesAll}, readOnly: true}
		lacks := c.facts().Lacks
		if !strings.Contains(lacks, "replica") || strings.Contains(lacks, "GRANT") == seesAll {
			t.Errorf("with PROCESS: %t, %q", seesAll, lacks)
		}
	}
}

func TestAFailedHandshakeIsNotRepeatedAtOnce(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		dials := 0
		dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
			dials++
			return new(net.Dialer).DialContext(ctx, network, addr)
		}
		opened, _ := Open(d.URL(), access.Options{Timeout: patient, TLS: &tls.Config{}, Dial: dial})
		defer opened.Close()
		s := opened.(*server)
		s.tlsFailure, s.tlsSince = context.Canceled, time.Now().Add(-time.Hour)
		for range 3 {
			wantFailure(t, evidence.FailureOf(s.Look(t.Context(), store.Request{}).Err), evidence.Unreachable, "TLS: ")
		}
		if dials != 1 {
			t.Errorf("%d connections", dials)
		}
	})
}

func TestALongStatementsWaitCountsFromThePollThatSawIt(t *testing.T) {
	start := time.Unix(1_000_000, 0)
	poll := func(last *catalog, after time.Duration, isWaiting bool) *catalog {
		// The start of the statement is rounded differently each time.
		alter := &session{id: 1, command: "Query", statement: "ALTER TABLE t", since: start.Add(after % time.Second), isWaiting: isWaiting}
		c := &catalog{clock: evidence.ClockReading{Server: start.Add(after)}, sessions: map[int64]*session{1: alter}}
		c.dateSessions(last)
		return c
	}
	copying := poll(nil, time.Hour, false)
	waiting := poll(poll(copying, time.Hour+1300*time.Millisecond, true), time.Hour+2900*time.Millisecond, true)
	if !waiting.sessions[1].waitingSince.Equal(copying.clock.Server.Add(1300 * time.Millisecond)) {
		t.Errorf("waiting since %v after the start", waiting.sessions[1].waitingSince.Sub(start))
	}
}
