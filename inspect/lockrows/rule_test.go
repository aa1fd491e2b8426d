package lockrows

import (
	"strings"
	"testing"
	"time"
)

// tableOf parses "NAME COLUMN:TYPE...". The first column is the primary key, unless the name ends in "-". All others are nullable.
func tableOf(definition string) *table {
	fields := strings.Fields(definition)
	name, hasNoKey := strings.CutSuffix(fields[0], "-")
	t := &table{schema: "s", name: name}
	for i, field := range fields[1:] {
		name, typeName, _ := strings.Cut(field, ":")
		c := newColumn(name, typeName)
		c.primary = i == 0 && !hasNoKey
		c.nullable = !c.primary
		t.columns = append(t.columns, c)
	}
	return t
}

func describe(l layout, ok bool) string {
	if !ok {
		return ""
	}
	held := [...]string{byFlag: "flag", byValue: "value", byExpiry: "expiry", byExistence: "row"}[l.held]
	return strings.Join(append([]string{held}, l.lockColumns().names()...), " ")
}

func TestTablesArePickedByTheirColumns(t *testing.T) {
	for _, c := range []struct{ table, picked, named string }{
		{"MIGRATIONLOCK ID:int LOCKED:bit LOCKGRANTED:datetime LOCKEDBY:varchar", "flag LOCKED LOCKEDBY LOCKGRANTED", "="},
		{"schema_lock n:int4 is_locked:int4", "flag is_locked", "="},
		{"cronlock name:text lock_until:timestamp locked_at:timestamp locked_by:text", "expiry locked_by locked_at lock_until", "="},
		{"mutexes name:text owner:text expiration:int8", "expiry owner expiration", "="},
		{"node_leases name:text holder:text created_at:timestamptz", "row holder created_at", "="},
		{"ImportJob id:text body:jsonb lockedAt:timestamp lockedBy:text", "value lockedBy lockedAt", "="},
		{"queue id:int8 body:text reserved_at:int4", "value reserved_at", "="},
		{"outbox id:int8 lease_until:timestamptz", "expiry lease_until", "="},
		{"webhooks id:int8 attempts:int4 claimed_by:text claimed_at:timestamptz", "value claimed_by claimed_at", "="},

		{"fiscal_periods id:int4 locked_by:text locked_at:timestamp", "", "value locked_by locked_at"},
		{"forum_messages id:int4 locked_by_id:int4 locked_at:timestamp", "", "value locked_by_id locked_at"},
		{"task_owners id:int4 email:text locked_at:timestamp", "", "value locked_at"},
		{"job_history id:int4 locked_by:text locked_at:timestamp", "", "value locked_by locked_at"},
		{"page_locks id:int4 user_id:int4 expires_at:timestamp", "", "expiry expires_at"},
		{"leases id:int4 tenant:text expires_at:date", "", "expiry expires_at"},
		{"advisory_locks name:text", "", "row"},
		{"tasks id:text picked:bool picked_by:text last_heartbeat:timestamptz", "", "value picked_by last_heartbeat"},

		{"content_blocks id:int4 host:text expires_at:timestamp", "", ""},
		{"releases id:int4 created_by:text expires_at:timestamp", "", ""},
		{"jobs id:int4 blocked_by:text blocked_at:timestamp unlocked_at:timestamp clocked_at:timestamp lock_version:int4", "", ""},
		{"api_keys id:int4 token:text expires_at:timestamp", "", ""},
	} {
		if c.named == "=" {
			c.named = c.picked
		}
		table := tableOf(c.table)
		picked, named := describe(pick(table)), describe(pickNamed(table))
		if picked != c.picked || named != c.named {
			t.Errorf("%s: picked as %q, want %q; named as %q, want %q", c.table, picked, c.picked, named, c.named)
		}
	}
}

func TestNoUpdateWhereItCouldHideTheRow(t *testing.T) {
	const job = "jobs id:int4 locked_by:text locked_at:timestamp "
	for definition, want := range map[string]Veto{
		job + "lock_version:int4 started_at:timestamp":  NoVeto,
		job + "status:text":                             HasState,
		job + "jobState:int4":                           HasState,
		job + "is_running:bool":                         HasState,
		job + "claimed:bool":                            HasState,
		job + "lock_token:text":                         HasState,
		"locks name:text owner:text created_at:date":    HeldByRow,
		"locks name:text locked_by:text locked_at:date": HeldByRow,
		"locks locked:bool locked_by:text":              HeldByRow,
		"locks expires_at:date owner:text":              HeldByRow,
		"locks name:text locked:bool":                   NoVeto,
		"locks name:text expires_at:date":               NoVeto,
		"runs id:int4 worker:text":                      UncertainColumns,
		"jobs- locked_by:text locked_at:timestamp":      NoPrimaryKey,
		"jobs\x1b id:int4 locked_at:timestamp":          Unprintable,
		`jobs id\!:int4 locked_at:timestamp`:            Unprintable,
	} {
		got := namedTable(tableOf(definition), "").veto()
		if got != want {
			t.Errorf("%q: veto %d, want %d", definition, got, want)
		}
	}
}

func TestNoUpdateIfALockColumnCannotBeCleared(t *testing.T) {
	for i, want := range map[int]Veto{1: HasState, 2: HeldByRow} {
		jobs := tableOf("jobs id:int4 locked_by:text locked_at:timestamp")
		jobs.columns[i].nullable = false
		got := namedTable(jobs, "").veto()
		if got != want {
			t.Errorf("%s NOT NULL: veto %d, want %d", jobs.columns[i].name, got, want)
		}
	}
}

func TestKeysNameTables(t *testing.T) {
	var tables []*table
	for _, name := range []string{"Jobs", "jobs", "jobs:eu", "TASKS", "periods"} {
		tables = append(tables, tableOf(name+" id:int4 locked_at:timestamp"))
	}
	for key, want := range map[string]string{
		"s/jobs": "jobs=", "s/jobs:7": "jobs=7", "s/jobs:eu": "jobs:eu=", "s/jobs:eu:a:b": "jobs:eu=a:b", "s/JOBS": "Jobs= jobs=",
		"shop/tasks:1": "TASKS=1", "s.tasks": "TASKS=", "tasks": "TASKS=", "s/periods": "periods=", "periods": "periods=",
		"s/job": "", "s/jobs2": "", "x/jobs": "",
	} {
		got := join(find(tables, "shop", key), " ", func(t lockTable) string { return t.name + "=" + t.only })
		if got != want {
			t.Errorf("%s: %q, want %q", key, got, want)
		}
	}
}

func TestOnlyInstantsHaveAnAge(t *testing.T) {
	at := time.Unix(1798588917, 0)
	for _, c := range []struct {
		typeName, stored string
		want             time.Time
	}{
		{"timestamptz", "2026-12-30 00:01:57+00", at}, {"int4", "1798588917", at}, {"int8", "1798588917000", at}, {"numeric", "1798588917.000", at},
		{"timestamp", "2026-12-30 00:01:57", time.Time{}}, {"timestamptz", "infinity", time.Time{}}, {"int4", "3600", time.Time{}},
	} {
		got := instant(newColumn("at", c.typeName), value{String: c.stored, Valid: true})
		if !got.Equal(c.want) {
			t.Errorf("%s %s: %v", c.typeName, c.stored, got)
		}
	}
}

func TestCommandsReachTheSameServer(t *testing.T) {
	for _, c := range []struct {
		result Result
		client Client
		want   string
	}{
		{Result{Syntax: PostgreSQL, Database: "shop"}, Client{Addr: "a:5432,[::1]:6432/pool", User: "ann"}, "psql -h a,::1 -p 5432,6432 -U ann -d pool -c X"},
		{Result{Syntax: PostgreSQL, Database: "shop"}, Client{Addr: "/run/postgresql:5432"}, "psql -h /run/postgresql -p 5432 -d shop -c X"},
		{Result{Syntax: MySQL, Database: "shop"}, Client{Addr: "localhost:3307/shop", User: "ann"}, "mysql -h localhost -P 3307 --protocol tcp -u ann -p -e X"},
		{Result{Syntax: MySQL, Database: "shop", IsMariaDB: true}, Client{Addr: "/run/db.sock/shop"}, "mariadb -S /run/db.sock -p -e X"},
	} {
		got := c.result.Command(c.client, Row{Update: "X"})
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s, want %s", got, c.want)
		}
	}
}
