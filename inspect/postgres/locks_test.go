package postgres

import (
	"context"
	"crypto/tls"
	"strings"
	"testing"
	"time"

	"dlock/inspect/access"
	"dlock/inspect/evidence"
)

func single(n int64) advisoryID {
	return advisoryID{high: int64(uint32(n >> 32)), low: int64(uint32(n)), numbers: 1}
}

func TestKeysAreNamedAfterPrograms(t *testing.T) {
	for number, want := range map[int64]string{
		737815420147457505: "rails-migrations:", 368907709894077238: "sqlx-migrations:", 143310882: "golang-migrate:",
		-6933726825547352964: "pg-boss:", 4097083626: "goose:", -988976779: "pg_partman:", flyway - 12345: "flyway:", 1000: "", -5: "",
	} {
		l := advisoryLock(&claim{database: "postgres", advisory: single(number)}, programs{})
		if l.key != "postgres/"+want+l.number || l.id.number() != number {
			t.Errorf("%d: %s", number, l.key)
		}
	}
}

func TestRecognisingAProgramDoesNotChangeAReleasedKey(t *testing.T) {
	for number, want := range map[int64]string{3280485947: "golang-migrate", 5887940537704921958: "goose"} {
		l := advisoryLock(&claim{database: "postgres", advisory: single(number)}, programs{})
		if l.key != "postgres/"+l.number || l.program.name != want {
			t.Errorf("%d: %s of %q", number, l.key, l.program.name)
		}
	}
}

func TestANameMustGiveTheNumber(t *testing.T) {
	s := &session{query: "SELECT pg_try_advisory_lock(1, 0) AS t1 /* report */", hashed: "sync", hash32: -7}
	for id, want := range map[advisoryID]string{
		single(-2474940688006070273): "possibly nightly", single(-7): "sync", single(8): "", single(-1): "",
		{high: crc("report") & 0x7fffffff, numbers: 2}: "report", {high: 1, numbers: 2}: "",
	} {
		if got, _ := (&lock{id: id, waiters: []*session{s}}).name(); got != want {
			t.Errorf("%s: %q", id, got)
		}
	}
}

func TestFindings(t *testing.T) {
	now := time.Now()
	old := now.Add(-12*time.Minute - time.Second)
	for _, one := range []struct {
		state         string
		idle, waiting time.Time
		more          []claim
		want          string
	}{
		{"idle", old, old, nil, "high idle-holder: 1 client is waiting, and the holder's connection has been idle for over 12m. A leader"},
		{"idle in transaction", old, old, nil, "high idle-in-transaction"},
		{"idle", now, old, nil, "high blocking: 1 client is waiting. The longest wait is over 12m"},
		{"idle", old, now, nil, "low idle-holder"},
		{"idle", now, now, nil, "none"},
		{"active", old, old, nil, "high blocking"},
		{"active", old, old, []claim{{kind: "relation", table: "orders", pid: 1}},
			"medium holder-waits: The holder itself is waiting for a lock on table orders."},
		{"active", old, old, []claim{{kind: onAdvisory, advisory: single(2), pid: 1}, {kind: onAdvisory, advisory: single(2), pid: 2, held: true}},
			"medium holder-waits: The holder itself is waiting for /2, held by bob, which is waiting for /1, held by ann: a deadlock"},
	} {
		c := &catalog{
			clock: evidence.ClockReading{Server: now},
			claims: append(one.more, claim{kind: onAdvisory, advisory: single(1), pid: 1, held: true},
				claim{kind: onAdvisory, advisory: single(1), pid: 2, since: one.waiting}),
			sessions: map[int32]*session{
				1: {sessionID: sessionID{1, 1}, user: "ann", state: one.state, changed: one.idle},
				2: {sessionID: sessionID{2, 1}, user: "bob", state: "active"},
			},
		}
		got := "none"
		if all := c.remarks(c.locks()[0]); len(all) > 0 {
			got = all[0].Severity + " " + all[0].ID + ": " + all[0].Text
			if last := all[len(all)-1]; (last.Severity == evidence.High) != one.waiting.Equal(old) || last.Advice != all[0].Advice {
				t.Errorf("a long wait is not high, or has two kinds of advice: %+v", all)
			}
		}
		if !strings.HasPrefix(got, one.want) {
			t.Errorf("%s, want %s", got, one.want)
		}
	}
}

func TestAPreparedTransactionIsNamedAndNotEnded(t *testing.T) {
	c := &catalog{claims: []claim{
		{kind: onAdvisory, advisory: single(1), held: true, virtual: "-1/9"},
		{kind: onTransaction, xid: "9", held: true, virtual: "-1/9", gid: "pay'7"},
	}}
	l := c.listing(c.locks()[0])
	if _, err := l.End(l.Holders[0]); l.Session || err == nil || !strings.Contains(err.Error(), "ROLLBACK PREPARED with 'pay''7'") {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestStringsOfQueriesAreNotShown(t *testing.T) {
	for query, want := range map[string]string{
		"alter role a password 'secret'": "alter role a password " + restHidden,
		"select $x$secret$x$":            "select " + restHidden,
		"select $$secret$$":              "select " + restHidden,
		"select f($1,$2),\n  $3":         "select f($1,$2), $3",
	} {
		if got := withoutLiterals(query); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestURLs(t *testing.T) {
	o := access.Options{User: "on call", Password: func(context.Context) (string, error) { return "given", nil }, TLS: &tls.Config{}}
	got, err := parse("postgresql://a:1,b:2/shop", o)
	if c := got.config; err != nil || got.addr != "a:1,b:2/shop" || c.User != "on call" || got.Password == nil || c.ValidateConnect == nil ||
		c.TLSConfig.ServerName != "a" || len(c.Fallbacks) != 1 || c.Fallbacks[0].TLSConfig.ServerName != "b" {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err = parse("postgres://ann:own@a:1/shop", o); err != nil || got.config.User != "ann" || got.Password != nil {
		t.Errorf("%+v, %v", got, err)
	}
	for _, raw := range []string{
		"u:12/secret@a/db", "u:12?secret@a/db", "u:x@secret@a/db", "u:secret@a:port/db", "u:secret%zz@a/db", "u:secret@a/db?sslmode=disable",
	} {
		if _, err := parse("postgres://"+raw, o); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", raw, err)
		}
	}
}
