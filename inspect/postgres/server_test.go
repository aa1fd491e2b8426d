package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/store"
)

// database is a test's own, so that tests that run in parallel may use the same lock numbers. Roles are shared by the whole server.
type database struct {
	*testing.T
	url   *url.URL
	admin *pgx.Conn
	name  string // for a table or a role
}

func onServer(t *testing.T) *database {
	raw := os.Getenv("DLOCK_TEST_POSTGRES")
	if raw == "" && os.Getenv("DLOCK_REQUIRE_POSTGRES") != "1" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to a superuser's URL")
	}
	u, err := url.Parse(raw)
	if err != nil || u.Host == "" {
		t.Fatal("DLOCK_TEST_POSTGRES is no URL")
	}
	t.Parallel()
	d := &database{T: t, url: u, name: "t" + strings.ToLower(rand.Text()[:10])}
	d.admin = d.client("admin", "select 1")
	return d.in(d.name, "")
}

func (d *database) exec(c *pgx.Conn, sql string) {
	d.Helper()
	if _, err := c.Exec(context.Background(), sql); err != nil {
		d.Fatal(err)
	}
}

func (d *database) client(application, sql string) *pgx.Conn {
	d.Helper()
	c, err := pgx.Connect(d.Context(), d.url.String())
	if err != nil {
		d.Fatal(err)
	}
	d.Cleanup(func() { _ = c.Close(context.Background()) })
	d.exec(c, "set application_name = '"+application+"'")
	d.exec(c, sql)
	return c
}

// wait returns when a client's statement waits for a lock. The channel tells of the statement's end.
func (d *database) wait(c *pgx.Conn, sql string) <-chan error {
	d.Helper()
	pid, done := c.PgConn().PID(), make(chan error, 1)
	go func() {
		_, err := c.Exec(d.Context(), sql)
		done <- err
		close(done)
	}()
	d.Cleanup(func() { <-done })
	for waits := false; !waits; {
		if err := d.admin.QueryRow(d.Context(), "select exists (select from pg_stat_activity where pid = $1 and wait_event_type = 'Lock')", pid).
			Scan(&waits); err != nil || len(done) > 0 {
			d.Fatalf("%s does not wait: %v", sql, err)
		}
	}
	return done
}

// as is the same server for a fresh user.
func (d *database) as(suffix string) *database {
	other, name := *d, d.name+suffix
	d.exec(d.admin, "create role "+name+" login password 'secret'")
	d.Cleanup(func() { d.exec(d.admin, "drop role "+name) })
	other.url = new(*d.url)
	other.url.User = url.UserPassword(name, "secret")
	return &other
}

func (d *database) inspector(o access.Options) *inspect.Inspector {
	o.Timeout, o.DialTimeout = time.Minute, time.Minute
	s, err := Open(d.url.String(), o)
	if err != nil {
		d.Fatal(err)
	}
	d.Cleanup(s.Close)
	return inspect.Open([]store.Server{s}, inspect.Config{})
}

func (d *database) key(name string) string { return d.url.Path[1:] + "/" + name }

func (d *database) lock(in *inspect.Inspector, name string) inspect.Lock {
	d.Helper()
	s, err := in.Look(d.Context())
	at := slices.IndexFunc(s.Locks, func(l *inspect.Lock) bool { return l.ID.Key == d.key(name) })
	if err != nil || at < 0 || !s.Complete {
		d.Fatalf("no lock %s: %v, %+v", name, err, s.Target)
	}
	return *s.Locks[at]
}

func (d *database) plan(l inspect.Lock) inspect.Plan {
	d.Helper()
	p, err := inspect.PlanRelease(l, l.Owners[0].Token)
	if err != nil {
		d.Fatal(err)
	}
	return p
}

func (d *database) release(in *inspect.Inspector, p inspect.Plan, want inspect.Outcome) {
	d.Helper()
	if r := in.Execute(d.Context(), p, false); r.Outcome != want {
		d.Fatalf("%s, want %s: %+v", r.Outcome, want, r.Nodes)
	}
}

// line is "holder < waiter waiter".
func line(l inspect.Lock) string {
	var names []string
	for _, o := range l.Holders() {
		names = append(names, strings.Split(o.Name, "/")[0])
	}
	slices.Sort(names)
	names = append(names, "<")
	for _, w := range l.WaiterList {
		names = append(names, strings.Split(w.Owner, "/")[0])
	}
	return strings.Join(names, " ")
}

func TestReleaseEndsTheHolderAndTheNextGoesOn(t *testing.T) {
	d := onServer(t)
	holder := d.client("ann", "select pg_advisory_lock(-9105), pg_advisory_lock(9107, -1)")
	first := d.wait(d.client("bob", "select 1"), "select pg_advisory_lock(-9105)")
	d.wait(d.client("cy", "begin"), "select pg_advisory_xact_lock(-9105)")
	in := d.inspector(access.Options{})
	l := d.lock(in, "-9105")
	if line(l) != "ann < bob cy" || len(l.Flags) > 0 || !l.Habits.Session || !l.HeldIsMinimum || l.Owners[0].PID != 0 || l.Fence.Known {
		t.Errorf("%+v", l)
	}
	p, other := d.plan(l), d.plan(d.lock(in, "9107,-1"))
	if !slices.Equal(p.Also, []string{other.ID.Key}) || !slices.Equal(other.Also, []string{p.ID.Key}) || p.NoUndo == "" {
		t.Errorf("%+v", p)
	}
	d.release(d.inspector(access.Options{ReadOnly: true}), p, inspect.OutRefused)
	d.exec(holder, "select 1")
	p = p.EvenIfActive()

	d.release(in, p, inspect.OutReleased)
	if err := <-first; err != nil || holder.Ping(t.Context()) == nil {
		t.Errorf("the waiter got %v, or the holder is still connected", err)
	}
	d.release(in, other, inspect.OutReleased)
	d.release(in, p, inspect.OutChanged)
	if got := line(d.lock(in, "-9105")); got != "bob < cy" {
		t.Error(got)
	}
}

func TestReleaseSparesASessionThatIsNotMeant(t *testing.T) {
	d := onServer(t)
	holder, in := d.client("ann", "select pg_advisory_lock(9201)"), d.inspector(access.Options{})
	p := d.plan(d.lock(in, "9201"))
	earlier := strings.Replace(p.Steps[0].Command, "backend_start = '2", "backend_start = '1", 1)
	if tag, err := d.admin.Exec(t.Context(), earlier); err != nil || tag.RowsAffected() != 0 {
		t.Errorf("a session with the same pid and another start: %v, %v", tag, err)
	}
	d.exec(holder, "select pg_advisory_unlock(9201), pg_advisory_lock(0, 9201)")
	d.release(in, p, inspect.OutAlreadyGone)
	next := d.client("bob", "select pg_advisory_lock(9201)")
	again := d.wait(holder, "select pg_advisory_lock(9201)")
	d.release(in, p, inspect.OutChanged)
	d.exec(next, "select pg_advisory_unlock(9201)")
	if err := <-again; err != nil {
		t.Error(err)
	}
}

func TestRowsThatBlock(t *testing.T) {
	d := onServer(t)
	d.exec(d.admin, fmt.Sprintf("create table %s (id int primary key, n int); insert into %[1]s values (1, 0)", d.name))
	t.Cleanup(func() { d.exec(d.admin, "drop table "+d.name) })
	update, insert := "update "+d.name+" set n = n + 1 where id = 1", "insert into "+d.name+" values (2, 0)"
	d.client("ann", "begin;"+update+";"+insert)
	bob := d.wait(d.client("bob", "select pg_advisory_lock(9301)"), update)
	cy := d.wait(d.client("cy", "select 1"), update)
	dee := d.wait(d.client("dee", "select 1"), insert)
	in := d.inspector(access.Options{})
	l := d.lock(in, d.name+":0,1")
	p := d.plan(l)
	if line(l) != "ann < bob cy" || l.Kind != "row" || len(p.Also) != 1 || !strings.Contains(p.Warnings[0], "rolled back") {
		t.Fatalf("%+v\n%+v", l, p)
	}
	if got := line(d.lock(in, strings.TrimPrefix(p.Also[0], d.key("")))); got != "ann < dee" {
		t.Error(got)
	}
	if got := fmt.Sprint(d.lock(in, "9301").Told.Details); !strings.Contains(got, "waiting for "+l.ID.Key+", held by ann") {
		t.Error(got)
	}
	d.release(in, p, inspect.OutReleased)
	var n int
	if err := cmp.Or(<-bob, <-cy, <-dee, d.admin.QueryRow(t.Context(), "select sum(n) from "+d.name).Scan(&n)); err != nil || n != 2 {
		t.Errorf("%d updates count, %v", n, err)
	}
}

func TestReadersAndNames(t *testing.T) {
	d := onServer(t)
	const sql = "select pg_advisory_lock_shared(hashtext('nightly')), pg_advisory_lock_shared(72707369)"
	d.client("ann", sql)
	d.client("bob", sql)
	var number string
	if err := d.admin.QueryRow(t.Context(), "select hashtext('nightly')::text").Scan(&number); err != nil {
		t.Fatal(err)
	}
	in := d.inspector(access.Options{})
	if l := d.lock(in, number); line(l) != "ann bob <" || l.State != inspect.Held || l.Told.Details[0] != (inspect.Detail{Label: "name", Text: "nightly"}) {
		t.Errorf("%+v %+v", l, l.Told)
	}
	for _, key := range []string{d.key("prisma-migrate:72707369"), d.key("72707369"), "72707369"} {
		if s, err := in.Get(t.Context(), key); err != nil || s.Locks[0].Library != "prisma-migrate" {
			t.Errorf("%s: %v", key, err)
		}
	}
}

func TestUsersSeeAndEndWhatTheyMay(t *testing.T) {
	d := onServer(t)
	d.as("app").client("ann", "select pg_advisory_lock(9501)")
	d.client("root", "select pg_advisory_lock(9502)")
	in := d.as("look").inspector(access.Options{})
	refused := func(name, says string) {
		t.Helper()
		l := d.lock(in, name)
		_, err := inspect.PlanRelease(l, l.Owners[0].Token)
		if !errors.As(err, new(inspect.ErrCannotRelease)) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if l := d.lock(in, "9501"); l.Owners[0].Name != "ann" || strings.Contains(fmt.Sprint(l.Told), "insufficient") {
		t.Errorf("%+v", l)
	}
	refused("9501", "GRANT pg_read_all_stats, pg_signal_backend TO")
	d.exec(d.admin, "grant pg_read_all_stats to "+d.name+"look")
	refused("9501", "GRANT pg_signal_backend TO")
	d.exec(d.admin, "grant pg_signal_backend to "+d.name+"look")
	refused("9502", "only a superuser")
	d.release(in, d.plan(d.lock(in, "9501")), inspect.OutReleased)
}

func TestALostConnectionIsMadeAgainThroughTheTunnel(t *testing.T) {
	d := onServer(t)
	d.client("ann", "select pg_advisory_lock(9601)")
	host := d.url.Host
	d.url.Host = "db.invalid:1"
	var last net.Conn
	in := d.inspector(access.Options{Dial: func(ctx context.Context, _, addr string) (net.Conn, error) {
		if addr != "db.invalid:1" {
			return nil, errors.New("no such host")
		}
		c, err := new(net.Dialer).DialContext(ctx, "tcp", host)
		last = c
		return c, err
	}})
	d.lock(in, "9601")
	_ = last.Close()
	p := d.plan(d.lock(in, "9601"))
	_ = last.Close()
	d.release(in, p, inspect.OutReleased)
}
