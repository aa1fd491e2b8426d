package mysql

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/testdata/mysqltest"
)

func TestAMigrationLockIsFoundWithoutAWaiter(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		var name string
		holder := d.Session()
		if err := holder.QueryRowContext(t.Context(), "SELECT 2053462845 * CRC32(DATABASE())").Scan(&name); err != nil {
			t.Fatal(err)
		}
		holder.Exec("DO GET_LOCK('" + name + "', 0)")
		v := await(t, d, open(t, d.UserURL(process)), name, 0)
		check(t, v.listings[name], "", holder, holder)
		if !v.listings[name].Idle || v.listings[name].Library != "rails-migrations" {
			t.Errorf("%+v", v.listings[name])
		}
		v.isRDS = true
		advice := v.howToFree(v.locks()[name])
		if !strings.Contains(advice, fmt.Sprintf("CALL mysql.rds_kill(%d) ", holder.ID)) || strings.Contains(advice, "KILL") {
			t.Error(advice)
		}
	})
}

func TestAnIdleTransactionIsNotBlamedForABackup(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	for statement, want := range map[string]bool{
		"/* app */ INSERT INTO shop.orders VALUES (1)": false,
		"select * from shop.orders":                    false,
		"/* app */ ALTER TABLE shop.orders ADD n int":  true,
		"CREATE INDEX n ON shop.orders (n)":            true,
	} {
		c := &catalog{sessions: map[int64]*session{
			1: {id: 1, command: "Sleep", since: now.Add(-time.Hour), transaction: &transaction{started: now.Add(-time.Hour)}},
			2: {id: 2, command: "Query", state: "Waiting for table metadata lock", statement: statement, isWaiting: true, waitingSince: now.Add(-time.Second)},
		}}
		c.clock.Server = now
		l := c.listing(c.locks()["shop/table:orders"])
		if l.Idle != want || (len(l.Remarks) > 0) != want {
			t.Errorf("%s: idle is %t, %+v", statement, l.Idle, l.Remarks)
		}
	}
}

// Each poll is a second after the previous one.
func TestAnAlterThatRetriesBehindATransaction(t *testing.T) {
	const key = "shop/table:orders"
	start := time.Unix(1_000_000, 0)
	for name, c := range map[string]struct {
		namesHolder, hasLongQuery bool
		idle                      time.Duration
		want                      string // while it waits, in two polls after that, after a statement of the holder, and in a new transaction
	}{
		"named":                 {true, false, time.Minute, "high high high low unlisted"},
		"named, briefly idle":   {true, false, time.Second, "none low low low unlisted"},
		"unnamed":               {false, false, time.Minute, "high low low low unlisted"},
		"unnamed, with a query": {false, true, time.Minute, "none low low low unlisted"},
	} {
		var got []string
		var earlier []awaitedLock
		for poll := range 5 {
			old := &transaction{started: start.Add(-time.Hour)}
			holder := &session{id: 1, command: "Sleep", since: start.Add(-c.idle), transaction: old}
			cat := &catalog{sources: sources{listsMetadata: c.namesHolder}, earlier: earlier, sessions: map[int64]*session{1: holder}}
			cat.clock.Server = start.Add(time.Duration(poll) * time.Second)
			if c.hasLongQuery {
				cat.sessions[3] = &session{id: 3, command: "Query", transaction: old}
			}
			switch poll {
			case 0:
				cat.sessions[2] = &session{id: 2, command: "Query", state: "Waiting for table metadata lock", statement: "ALTER TABLE shop.orders ADD n int",
					isWaiting: true, waitingSince: start.Add(-time.Second)}
			case 3:
				holder.since = cat.clock.Server
			case 4:
				holder.since = cat.clock.Server
				old.started = cat.clock.Server
			}
			if poll == 0 && c.namesHolder {
				cat.metadata = []metadataLock{{tableLock, "shop", "orders", "SHARED_READ", true, 1}, {tableLock, "shop", "orders", "EXCLUSIVE", false, 2}}
			}
			locks, severity := cat.locks(), "unlisted"
			if locks[key] != nil {
				severity = "none"
				for _, r := range cat.listing(locks[key]).Remarks {
					severity = r.Severity
				}
			}
			got, earlier = append(got, severity), cat.awaited(locks)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

func TestABusyTransactionIsListedByItsAge(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	c := &catalog{sessions: map[int64]*session{
		1: {id: 1, command: "Query", since: now, transaction: &transaction{started: now.Add(-time.Hour)}},
		2: {id: 2, command: "Query", since: now, transaction: &transaction{started: now.Add(-time.Second)}},
	}}
	c.clock.Server = now
	old := c.oldTransactions()
	if len(old) != 1 {
		t.Fatalf("%d transactions", len(old))
	}
	l := c.listing(old[0])
	age := now.Sub(l.HeldBy["1"]).Round(time.Minute)
	if !l.Active || !l.OldTransaction || len(l.Remarks) > 0 || age != time.Hour {
		t.Errorf("%+v", l)
	}
}

func TestOnlyALongRunningStatementIsOfferedForAKill(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	var c catalog
	c.clock.Server = now
	long := now.Add(-time.Minute)
	for holder, want := range map[*session]string{
		{id: 1, command: "Query", statement: "CALL nightly()", since: long}:                    "KILL 1",
		{id: 2, command: "Query", statement: "CALL nightly()", since: now}:                     "",
		{id: 3, command: "Query", statement: "CALL nightly()", since: long, awaits: new(lock)}: "",
		{id: 4, command: "Sleep", since: long}:                                                 "",
	} {
		got := c.endStatement(&lock{holders: []*session{holder}})
		if got != want {
			t.Errorf("connection %d: %q, want %q", holder.id, got, want)
		}
	}
}

// A wait that restarted would move its client to the end of the queue.
func TestRoundingToSecondsDoesNotRestartAWait(t *testing.T) {
	first := time.Now()
	for later, isKept := range map[time.Duration]bool{1900 * time.Millisecond: true, 3 * time.Second: false} {
		if got := steady(first.Add(later), first); got.Equal(first) != isKept {
			t.Errorf("a reading that is %v later moves the start by %v", later, got.Sub(first))
		}
	}
}
