package postgres

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/store"
)

func TestAnIdleTransactionBehindAMigrationThatGivesUp(t *testing.T) {
	d := onServer(t)
	d.exec(d.admin, "create table "+d.name+" (id int)")
	d.Cleanup(func() { d.exec(d.admin, "drop table "+d.name) })
	reader := d.client(d.name, "begin; select from "+d.name)
	s := must(Open(d.url.String(), access.Options{Timeout: time.Minute}))
	defer s.Close()
	plain, searching := d.inspector(access.Options{}), inspect.Open([]store.Server{s}, inspect.Config{Discover: true})
	heldByReader := func(in *inspect.Inspector) []*inspect.Lock {
		return slices.DeleteFunc(slices.Clone(must(in.Look(t.Context())).Locks), func(l *inspect.Lock) bool {
			return len(l.Owners) == 0 || l.Owners[0].Name != d.name+"/"+l.Owners[0].Host
		})
	}
	labtest.Eventually(t, "a long idle period", func() bool {
		time.Sleep(500 * time.Millisecond)
		return len(heldByReader(searching)) > 0
	})
	transaction := heldByReader(searching)[0]
	if transaction.Status().Problem() || !transaction.Assess(nil, time.Now()).Holder.Idle || len(heldByReader(plain)) > 0 {
		t.Errorf("without a waiter: %+v", transaction)
	}

	migration := d.client("migrate", "select 1")
	failed := d.wait(migration, "alter table "+d.name+" add note int")
	waiting := d.lock(plain, "table:"+d.name)
	if err := migration.PgConn().CancelRequest(t.Context()); err != nil || <-failed == nil {
		t.Fatalf("the ALTER was not cancelled: %v", err)
	}
	for i, l := range []inspect.Lock{waiting, d.lock(plain, "table:"+d.name), d.lock(plain, "table:"+d.name)} {
		if !l.Status().Problem() || finding(l, "idle-in-transaction").ID == "" {
			t.Errorf("poll %d: %v, %+v", i, l.Status(), l.Findings)
		}
	}

	d.release(searching, d.plan(*transaction), inspect.OutReleased)
	if reader.Ping(t.Context()) == nil || len(heldByReader(plain)) > 0 {
		t.Error("the reader is still connected, or still listed")
	}
}

func TestABusyTransactionBehindAMigrationThatGivesUp(t *testing.T) {
	d := onServer(t)
	d.exec(d.admin, "create table "+d.name+" (id int)")
	d.Cleanup(func() { d.exec(d.admin, "drop table "+d.name) })
	report := d.client(d.name, "begin; select from "+d.name)
	s := must(Open(d.url.String(), access.Options{Timeout: time.Minute}))
	defer s.Close()
	in := inspect.Open([]store.Server{s}, inspect.Config{Discover: true})
	var transaction *inspect.Lock
	labtest.Eventually(t, "an old transaction", func() bool {
		d.exec(report, "select pg_sleep(0.5)")
		for _, l := range must(in.Look(t.Context())).Locks {
			if len(l.Owners) > 0 && l.Owners[0].Name == d.name+"/"+l.Owners[0].Host {
				transaction = l
			}
		}
		return transaction != nil
	})
	alone := transaction.Assess(nil, time.Now())
	if alone.Status.Problem() || alone.Suspect() || !alone.InOldTransaction {
		t.Errorf("without a waiter: %+v", alone)
	}

	migration := d.client("migrate", "select 1")
	failed := d.wait(migration, "alter table "+d.name+" add note int")
	d.lock(in, "table:"+d.name)
	if err := migration.PgConn().CancelRequest(t.Context()); err != nil || <-failed == nil {
		t.Fatalf("the ALTER was not cancelled: %v", err)
	}
	d.exec(report, "select 1")
	table := d.lock(in, "table:"+d.name)
	if !table.Assess(nil, time.Now()).Suspect() {
		t.Errorf("between two attempts: %+v", table)
	}
}

func TestAnotherUsersTransactionIsAgedByPolling(t *testing.T) {
	d := onServer(t)
	d.exec(d.admin, "create table orders (id int)")
	report := d.client("report", "begin; select from orders")
	app := d.as("app")
	s := must(Open(app.url.String(), access.Options{Timeout: time.Minute}))
	defer s.Close()
	in := inspect.Open([]store.Server{s}, inspect.Config{Discover: true})
	// poll moves the first sighting of each transaction, instead of waiting.
	poll := func(age time.Duration) (keys []string) {
		seen := s.(*server).firstSeen
		for id := range seen {
			seen[id] = time.Now().Add(-age)
		}
		for _, l := range must(in.Look(t.Context())).Locks {
			if strings.HasPrefix(l.ID.Key, d.key("")) {
				keys = append(keys, l.ID.Key)
			}
		}
		slices.Sort(keys)
		return keys
	}

	migration := d.client("migrate", "select 1")
	failed := d.wait(migration, "alter table orders add note int")
	d.lock(in, "table:orders")
	if err := migration.PgConn().CancelRequest(t.Context()); err != nil || <-failed == nil {
		t.Fatalf("the ALTER was not cancelled: %v", err)
	}
	if keys := poll(0); keys != nil {
		t.Errorf("a transaction that may be short: %q", keys)
	}
	keys := poll(longWait)
	if len(keys) != 2 || keys[0] != d.key("table:orders") || !strings.HasPrefix(keys[1], d.key("transaction:")) {
		t.Fatalf("an old transaction: %q", keys)
	}
	named := must(app.inspector(access.Options{}).Get(t.Context(), keys[1])).Locks[0]
	if named.State != inspect.Held {
		t.Errorf("another run does not find the key: %+v", named)
	}

	d.exec(report, "commit; begin; select from orders")
	if keys := poll(longWait); keys != nil {
		t.Errorf("the session's next transaction: %q", keys)
	}
}
