package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/store"
)

// in is the same server with a new database.
func (d *database) in(name, options string) *database {
	d.exec(d.admin, "create database "+name+" template template0 "+options)
	d.Cleanup(func() { d.exec(d.admin, "drop database "+name+" with (force)") })
	other := *d
	other.url = new(*d.url)
	other.url.Path = "/" + name
	other.admin = other.client("admin", "select 1")
	return &other
}

// sub is the same database for a subtest, with which its clients end.
func (d *database) sub(t *testing.T) *database {
	other := *d
	other.T = t
	return &other
}

// only is the one lock of this database whose name has a prefix.
func (d *database) only(in *inspect.Inspector, prefix string) inspect.Lock {
	d.Helper()
	s, err := in.Look(d.Context())
	found := slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool { return !strings.HasPrefix(l.ID.Key, d.key(prefix)) })
	if err != nil || len(found) != 1 {
		d.Fatalf("%d locks %s: %v", len(found), prefix, err)
	}
	return *found[0]
}

func TestQueuesAndTheirRootBlockers(t *testing.T) {
	server := onServer(t)
	own := server.in(server.name+"own", "")

	t.Run("behind a migration", func(t *testing.T) {
		d := own.sub(t)
		d.exec(d.admin, "create table orders (id int); create table quiet (id int)")
		d.client("ann", "begin isolation level serializable; select from orders, quiet")
		migration := d.wait(d.client("migrate", "select pg_advisory_lock(7)"), "alter table orders add note text default 'secret'")
		reader := d.wait(d.client("web", "select 1"), "select from orders")
		in := d.inspector(access.Options{})
		var l inspect.Lock
		labtest.Eventually(t, "the table is blocking", func() bool { l = d.only(in, "table:"); return l.Blocking() })
		details := fmt.Sprint(l.Told.Details)
		if line(l) != "ann < migrate web" || l.ID.Key != d.key("table:orders") || l.Kind != "table" ||
			!strings.HasPrefix(l.Findings[0].Advice, "The root blocker is ann") ||
			!strings.Contains(details, "requests AccessExclusiveLock: alter table orders") || strings.Contains(details, "secret") {
			t.Errorf("%s: %+v %s", line(l), l.Findings, details)
		}
		if s, err := in.Get(t.Context(), "orders"); err != nil || s.Locks[0].State != inspect.Held {
			t.Errorf("by the table's name: %v", err)
		}
		s, err := Open(d.url.String(), access.Options{Timeout: time.Minute, DialTimeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		for name, want := range map[string]int{
			d.key("orders"): 1, d.key("public.orders"): 1, d.key("table:public.orders"): 1, "public.orders": 1, d.key("other.orders"): 0, d.key("*orders"): 1,
		} {
			if list, err := inspect.Open([]store.Server{s}, inspect.Config{Match: []string{name}}).Look(t.Context()); err != nil || len(list.Locks) != want {
				t.Errorf("listed as %s: %d locks, %v", name, len(list.Locks), err)
			}
		}
		if other := server.sub(t).inspector(access.Options{}); line(d.only(other, "table:")) != line(l) {
			t.Error("another database sees another queue")
		}
		victim := d.lock(in, "7")
		p := d.plan(victim)
		for _, text := range []string{p.Does, p.Warnings[1], finding(victim, "holder-waits").Advice, victim.Told.Does} {
			if !strings.Contains(text, "root blocker") || !strings.Contains(text, "ann") || !strings.Contains(text, l.ID.Key) {
				t.Errorf("the root blocker is not named: %q", text)
			}
		}
		d.release(in, d.plan(l), inspect.OutReleased)
		if a, b := <-migration, <-reader; a != nil || b != nil {
			t.Error(a, b)
		}
	})

	t.Run("the guard", func(t *testing.T) {
		d := own.sub(t)
		d.exec(d.admin, "create table jobs (id int); create table more (id int)")
		holder, in := d.client("ann", "begin; select from jobs"), d.inspector(access.Options{})
		done := d.wait(d.client("migrate", "select 1"), "truncate jobs")
		p := d.plan(d.lock(in, "table:jobs"))
		d.exec(holder, "insert into more values (1)")
		d.refused(in, p, "have changed")
		p = d.plan(d.lock(in, "table:jobs"))
		d.exec(holder, "commit")
		<-done
		d.exec(holder, "begin; select from jobs; insert into more values (1)")
		d.wait(d.client("migrate", "select 1"), "truncate jobs")
		if r := in.Execute(t.Context(), p, false); r.Outcome == inspect.OutReleased || holder.Ping(t.Context()) != nil {
			t.Errorf("the next transaction was ended: %+v", r)
		}
	})

	t.Run("through a row", func(t *testing.T) {
		d := own.sub(t)
		d.exec(d.admin, "create table acct (id int); insert into acct values (1); create table audit (id int)")
		d.client("ann", "begin; update acct set id = 1")
		d.wait(d.client("bob", "begin; insert into audit values (1)"), "update acct set id = 2")
		d.client("reader", "begin; select from audit") // not in the way of an index
		d.wait(d.client("migrate", "select pg_advisory_lock(8)"), "create index on audit (id)")
		in := d.inspector(access.Options{})
		if got := line(d.lock(in, "table:audit")); got != "bob < migrate" {
			t.Error(got)
		}
		for _, name := range []string{"8", "table:audit"} {
			if does := d.plan(d.lock(in, name)).Does; !strings.Contains(does, "root blocker ann") || !strings.HasSuffix(does, d.key("acct:0,1")) {
				t.Errorf("%s: %s", name, does)
			}
		}
	})

	for _, c := range []struct{ name, setUp, holds, waits, key string }{
		{"a concurrent index", "create table big (id int)", "begin; insert into big values (1)", "create index concurrently on big (id)", "transaction:"},
		{"a schema", "create schema old", "begin; create table old.t (id int)", "drop schema old", "pg_namespace:"},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := own.sub(t)
			d.exec(d.admin, c.setUp)
			d.client("ann", c.holds)
			done, in := d.wait(d.client("migrate", "select 1"), c.waits), d.inspector(access.Options{})
			var l inspect.Lock
			labtest.Eventually(t, "the earlier subtests' sessions are gone", func() bool {
				s, _ := in.Look(t.Context())
				at := slices.IndexFunc(s.Locks, func(l *inspect.Lock) bool {
					return strings.HasPrefix(l.ID.Key, d.key(c.key)) && line(*l) == "ann < migrate"
				})
				if at >= 0 {
					l = *s.Locks[at]
				}
				return at >= 0
			})
			d.release(in, d.plan(l), inspect.OutReleased)
			if err := <-done; err != nil {
				t.Error(err)
			}
		})
	}

	t.Run("all modes conflict as on the server", func(t *testing.T) {
		d := own.sub(t)
		ann, bob := d.client("ann", "create table m (id int) with (autovacuum_enabled = off)"), d.client("bob", "select 1")
		sql := []string{"access share", "row share", "row exclusive", "share update exclusive", "share", "share row exclusive", "exclusive", "access exclusive"}
		for i := range sql {
			d.exec(ann, "begin; lock m in "+sql[i]+" mode")
			var name string
			if err := ann.QueryRow(t.Context(), "select mode from pg_locks where relation = 'm'::regclass and pid = pg_backend_pid()").Scan(&name); err != nil {
				t.Fatal(err)
			}
			for j := range sql {
				_, err := bob.Exec(t.Context(), "begin; lock m in "+sql[j]+" mode nowait")
				d.exec(bob, "rollback")
				if conflicts := modeOf(name).conflicts()&(1<<j) != 0; conflicts != (err != nil) {
					t.Errorf("%s and %s: %v", name, sql[j], err)
				}
			}
			d.exec(ann, "rollback")
		}
	})
}

func TestBlockersFollowTheQueue(t *testing.T) {
	c := &catalog{sessions: make(map[int32]*session)}
	for i, one := range []struct {
		user, mode string
		held       bool
	}{
		{"writer", "RowExclusiveLock", true}, {"reader", "AccessShareLock", true}, {"worker", "AccessShareLock", true},
		{"index", "ShareLock", false}, {"insert", "RowExclusiveLock", false}, {"alter", "AccessExclusiveLock", false}, {"select", "AccessShareLock", false},
	} {
		pid := int32(i + 1)
		c.sessions[pid] = &session{sessionID: sessionID{pid, 1}, user: one.user}
		c.claims = append(c.claims, claim{kind: onTable, table: "t", mode: one.mode, held: one.held, pid: pid})
	}
	c.sessions[3].backend = "parallel worker"
	c.claims = append(c.claims, claim{kind: onTable, table: "t", mode: "AccessShareLock", held: true, pid: 6})
	var got []string
	for _, w := range c.locks()[0].waiters {
		got = append(got, w.user+":")
		for _, r := range w.findRoots() {
			got = append(got, r.user)
		}
	}
	if got := strings.Join(got, " "); got != "index: writer insert: writer alter: writer reader select: writer reader" {
		t.Error(got)
	}
}

func TestTheHolderThatBlocksTheFirstWaiterComesFirst(t *testing.T) {
	d := onServer(t)
	d.exec(d.admin, "create table t (id int)")
	d.client("reader", "begin; select from t")
	writer := d.client("writer", "begin; insert into t values (1)")
	jumper := d.client("jumper", "begin; select from t")
	d.wait(d.client("migrate", "begin"), "lock t")
	done := d.wait(jumper, "lock t in share mode")
	in := d.inspector(access.Options{})
	var l inspect.Lock
	labtest.Eventually(t, "the table is blocking", func() bool { l = d.only(in, "table:"); return l.Blocking() })
	if line(l) != "reader writer < jumper migrate" || !strings.HasPrefix(l.Findings[0].Advice, "The root blocker is writer") ||
		!strings.HasSuffix(l.Told.Does, fmt.Sprint("PID ", writer.PgConn().PID())) {
		t.Errorf("%s: %+v %s", line(l), l.Findings, l.Told.Does)
	}
	d.exec(writer, "rollback")
	if err := <-done; err != nil {
		t.Error(err)
	}
}
