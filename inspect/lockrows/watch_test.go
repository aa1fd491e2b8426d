package lockrows

import (
	"fmt"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"dlock/inspect/testdata/mysqltest"
)

func (d *database) createJobs(name string) {
	d.exec("CREATE TABLE " + name + " (id int PRIMARY KEY, payload text, customer_name text, " +
		"locked_by text, locked_at timestamp NULL, failed_at timestamp NULL)")
}

func (d *database) holdJob(table string, id int, holder string) {
	d.exec(fmt.Sprintf("INSERT INTO %s (id, locked_by, locked_at) VALUES (%d, '%s', '2024-01-02 03:04:05')", table, id, holder))
}

func TestHeldRowsAreListedAndTheirUpdatesReleaseThem(t *testing.T) {
	onEachServer(t, func(d *database) {
		now := time.Now()
		d.createJobs("jobs")
		d.holdJob("jobs", 1, "w1")
		d.exec("INSERT INTO jobs (id) VALUES (2)", "INSERT INTO jobs VALUES (3, '', '', 'w1', '2024-01-02', '2024-01-03')",
			"CREATE VIEW view_jobs AS SELECT * FROM jobs",
			"CREATE TABLE a_lock (id int PRIMARY KEY, locked "+d.either("bool", "bit(1)")+" NOT NULL, lockedby text, lockgranted timestamp NULL)",
			"INSERT INTO a_lock VALUES (1, true, 'host', '2024-01-02'), (2, false, NULL, NULL)",
			"CREATE TABLE b_lock (n int PRIMARY KEY, is_locked int)", "INSERT INTO b_lock VALUES (1, 1)",
			"CREATE TABLE c_locks (id "+d.either("bytea", "binary(2)")+" PRIMARY KEY, owner text NOT NULL, expiration bigint NOT NULL)",
			fmt.Sprintf("INSERT INTO c_locks VALUES ('ab', 'x', %d), ('cd', 'x', %d), ('ef', 'x', %d), ('gh', 'x', %d)",
				now.Unix()+3600, now.UnixMilli()+3600_000, now.Unix()-60, now.UnixMilli()-60_000),
			"CREATE TABLE d_lock (region varchar(9), name varchar(9), lock_until timestamp(3) NULL, locked_by text, PRIMARY KEY (region, name))",
			"INSERT INTO d_lock VALUES ('eu', 'sync', '2037-01-01 00:00:00.125', 'x'), ('eu', 'old', '2024-01-01', 'x')",
			"CREATE TABLE queue (id int PRIMARY KEY, reserved_at int DEFAULT 0)", fmt.Sprintf("INSERT INTO queue VALUES (1, %d), (2, 0)", now.Unix()-3600),
			"CREATE TABLE periods (id int PRIMARY KEY, locked_by text, locked_at date)", "INSERT INTO periods VALUES (1, 'ann', '2024-01-02')")
		server := d.open(d.url)
		server.before = func(query string) {
			if !strings.HasPrefix(query, "SELECT ") || strings.Contains(query, "payload") || strings.Contains(query, "customer") {
				d.Errorf("sent %s", query)
			}
		}
		result := d.watch(server, Request{})
		const want = "a_lock:1 b_lock:1 c_locks:6162 c_locks:6364 d_lock:eu,sync jobs:1 queue:1"
		if d.keys(result) != want {
			d.Fatalf("%s, want %s\n%+v", d.keys(result), want, result.Tables)
		}
		isAnHour := func(d *time.Duration) bool { return d != nil && d.Round(time.Hour) == time.Hour }
		rows := result.Suspects()
		hasTimes := isAnHour(rows[2].TTL) && isAnHour(rows[3].TTL) && isAnHour(rows[6].Age)
		lacksZone := rows[4].TTL == nil && rows[5].Age == nil && rows[5].Since == "2024-01-02 03:04:05" && result.Tables[3].ExpiryAsUTC
		if !hasTimes || !lacksZone || rows[5].Holder != "w1" || rows[0].BareFlag || !rows[1].BareFlag {
			d.Errorf("%+v", rows)
		}
		for _, c := range []struct {
			Request
			want string
		}{
			{Request{Key: d.schema + "/periods"}, "periods:1"}, {Request{Key: d.schema + "/d_lock:eu,sync"}, "d_lock:eu,sync"},
			{Request{Key: d.schema + "/c_locks:6364"}, "c_locks:6364"}, {Request{Key: d.schema + "/jobs:2"}, ""},
			{Request{Globs: []string{"*_lock:*"}, Mute: []string{"*/b_lock"}}, "a_lock:1 d_lock:eu,sync"},
		} {
			got := d.keys(d.watch(server, c.Request))
			if got != c.want {
				d.Errorf("%+v: %q", c, got)
			}
		}

		for _, row := range rows {
			d.exec(row.Update)
		}
		left := d.keys(d.watch(server, Request{}))
		kept, err := server.Select(d.Context(), "SELECT reserved_at, (SELECT count(*) FROM "+d.schema+".d_lock) FROM "+d.schema+".queue WHERE id = 1")
		if left != "" || err != nil || kept[0][0].String != "0" || kept[0][1].String != "2" {
			d.Errorf("still held: %q; %v, %v", left, kept, err)
		}

		d.exec("UPDATE jobs SET locked_by = 'w2', locked_at = '2024-01-02 03:04:05' WHERE id = 1", rows[5].Update)
		if d.keys(d.watch(server, Request{})) != "jobs:1" {
			d.Error("a stale UPDATE released the next holder's lock")
		}
	})
}

func TestANamedRowIsShownIfItsZoneDecides(t *testing.T) {
	onEachServer(t, func(d *database) {
		d.exec("CREATE TABLE shedlock (name varchar(9) PRIMARY KEY, lock_until timestamp NULL, locked_by text)")
		for name, left := range map[string]time.Duration{"held": time.Hour, "west": -3 * time.Hour, "old": -13 * time.Hour} {
			d.exec(fmt.Sprintf("INSERT INTO shedlock VALUES ('%s', '%s', 'x')", name, time.Now().Add(left).UTC().Format(time.DateTime)))
		}
		server := d.open(d.url)
		for key, want := range map[string]string{
			"shedlock": "shedlock:held", "shedlock:held": "shedlock:held", "shedlock:west": "shedlock:west", "shedlock:old": "",
		} {
			result := d.watch(server, Request{Key: key})
			if d.keys(result) != want || want != "" && result.Suspects()[0].ExpiredIfUTC != (key == "shedlock:west") {
				d.Errorf("%s: %+v", key, result.Tables)
			}
		}
	})
}

func TestNoUpdateForAReadOnlyServer(t *testing.T) {
	t.Parallel()
	db := mysqltest.Start(t, mysqltest.MariaDB, "--read-only").NewDatabase(t)
	db.Exec("CREATE TABLE a_lock (n int PRIMARY KEY, is_locked int)", "INSERT INTO a_lock VALUES (1, 1)")
	d := &database{T: t, Syntax: MySQL}
	rows := d.watch(d.open(db.URL()), Request{}).Suspects()
	if len(rows) != 1 || rows[0].Update != "" || rows[0].Veto != ReadOnlyServer {
		t.Errorf("%+v", rows)
	}
}

func TestRowsThatChangeAreNoSuspects(t *testing.T) {
	onEachServer(t, func(d *database) {
		d.createJobs("jobs")
		for id := range 4 {
			d.holdJob("jobs", id, "w1")
		}
		server, reads := d.open(d.url), 0
		server.before = func(query string) {
			if strings.Contains(query, d.identifier("jobs")) {
				reads++
			}
			if reads == 2 {
				d.exec("DELETE FROM jobs WHERE id = 0", "UPDATE jobs SET locked_by = 'w2' WHERE id = 1", "UPDATE jobs SET locked_at = now() WHERE id = 2")
			}
		}
		result := d.watch(server, Request{})
		if d.keys(result) != "jobs:3" || result.Held() != 4 || reads != 2 {
			d.Errorf("%q of %d after %d reads", d.keys(result), result.Held(), reads)
		}
	})
}

// It would look the same at the first and the last read.
func TestABareFlagIsDroppedOnceItIsSeenClear(t *testing.T) {
	d := onPostgres(t)
	d.exec("CREATE TABLE a_lock (n int PRIMARY KEY, is_locked int)", "INSERT INTO a_lock VALUES (1, 1)")
	server, reads := d.open(d.url), 0
	server.before = func(query string) {
		if strings.Contains(query, `"a_lock"`) {
			reads++
			d.exec(fmt.Sprintf("UPDATE a_lock SET is_locked = (%d <> 3)::int", reads))
		}
	}
	result := Watch(t.Context(), server, PostgreSQL, Request{Limit: time.Minute})
	if d.keys(result) != "" || result.Held() != 1 || reads != 3 {
		t.Errorf("%q of %d after %d reads", d.keys(result), result.Held(), reads)
	}
}

func TestHostileNamesAndValuesStayText(t *testing.T) {
	onEachServer(t, func(d *database) {
		const name = "x\"`'; DROP TABLE canary; -- $(exit 1) é jobs"
		holders := []string{
			"'; DROP TABLE canary; --", `\'; DROP TABLE canary; --`, `\`, `\! exit 1`, "$(exit 1)`exit 1`\"!!", "\x1b[2J\r\n\u202e", "é🔒", ":v %s ?", " ",
		}
		table, key := d.identifier(name), d.identifier("k\"`';")
		d.exec("CREATE TABLE canary (n int)", "CREATE TABLE "+table+" ("+key+" varchar(50) PRIMARY KEY, locked_by text, locked_at date)"+
			d.either("", " CHARSET utf8mb4"))
		for _, holder := range holders {
			literal := fmt.Sprintf(d.either("convert_from(decode('%x', 'hex'), 'UTF8')", "CONVERT(X'%x' USING utf8mb4)"), holder)
			d.exec("INSERT INTO " + table + " VALUES (" + literal + ", " + literal + ", '2024-01-02')")
		}
		server := d.open(d.url)
		result := d.watch(server, Request{})
		if len(result.Suspects()) != len(holders) {
			d.Fatalf("%+v", result.Tables)
		}
		u, _ := url.Parse(d.url)
		password, _ := u.User.Password()
		client := Client{Addr: server.server.Describe().Addr, User: u.User.Username()}
		d.exec(d.either("SET standard_conforming_strings = off", "SET sql_mode = 'NO_BACKSLASH_ESCAPES,ANSI_QUOTES'"))
		for i, row := range result.Suspects() {
			named := d.watch(server, Request{Key: row.Key}).Suspects()
			if !slices.Contains(holders, row.Holder) || len(named) != 1 || named[0].Update != row.Update {
				d.Fatalf("%+v, by its key %+v", row, named)
			}
			command := result.Command(client, row)
			if command[len(command)-1] != row.Update || strings.ContainsFunc(row.Update, func(r rune) bool { return !unicode.IsPrint(r) }) {
				d.Fatalf("%q", command)
			}
			_, err := exec.LookPath(command[0])
			if err != nil || i%3 == 0 {
				d.exec(row.Update)
			} else {
				if command[0] != "psql" {
					command = slices.DeleteFunc(command, func(arg string) bool { return arg == "-p" }) // it would prompt
				}
				program := exec.Command(command[0], command[1:]...)
				program.Env = append(program.Environ(), "PGPASSWORD="+password)
				out, err := program.CombinedOutput()
				if err != nil {
					d.Fatalf("%s\n%s", command, out)
				}
			}
			if d.watch(server, Request{}).Held() != len(holders)-i-1 {
				d.Fatalf("%s did not release exactly one row", command)
			}
		}
		d.exec("SELECT * FROM canary")
	})
}

func TestAWaitingAlterCostsOnlyItsTable(t *testing.T) {
	onEachServer(t, func(d *database) {
		for _, table := range []string{"a_jobs", "b_jobs"} {
			d.createJobs(table)
			d.holdJob(table, 1, "w1")
		}
		server, reader, alter := d.open(d.url), d.session(), d.session()
		d.must(reader("BEGIN"))
		d.must(reader("SELECT * FROM a_jobs"))
		altered := make(chan error, 1)
		go func() { altered <- alter("ALTER TABLE a_jobs ADD note int") }()
		waiting := d.either("SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = current_database()",
			"SELECT 1 FROM information_schema.processlist WHERE state LIKE '%metadata lock' AND db = DATABASE()")
		for waits := false; !waits; {
			rows, err := server.Select(d.Context(), waiting)
			d.must(err)
			waits = len(rows) > 0
		}
		result := d.watch(server, Request{})
		if d.keys(result) != "b_jobs:1" || result.Tables[0].Unread != Failed || !strings.Contains(result.Tables[0].Err.Error(), "ALTER") {
			d.Errorf("%+v", result.Tables)
		}
		d.must(reader("COMMIT"))
		d.must(<-altered)
		// The connection is still open, and holds no lock.
		d.exec(d.either("SET lock_timeout = '30s'", "SET lock_wait_timeout = 30"), "ALTER TABLE b_jobs ADD note int")
	})
}

func TestTheConnectionCannotWrite(t *testing.T) {
	onEachServer(t, func(d *database) {
		d.createJobs("jobs")
		_, err := d.open(d.url).Select(d.Context(), "INSERT INTO "+d.schema+".jobs (id) VALUES (1)")
		if err == nil || !strings.Contains(strings.ReplaceAll(strings.ToLower(err.Error()), "-", " "), "read only") {
			d.Error(err)
		}
	})
}

func TestMissingPrivilegesAreReported(t *testing.T) {
	onEachServer(t, func(d *database) {
		d.createJobs("jobs")
		d.holdJob("jobs", 1, "w1")
		monitorURL := d.monitorURL()
		u, _ := url.Parse(monitorURL)
		result := d.watch(d.open(monitorURL), Request{})
		isDenied := len(result.Tables) == 1 && result.Tables[0].Unread == Denied
		if !isDenied && !result.SeesNoTable {
			d.Errorf("%+v", result)
		}

		d.exec("GRANT SELECT (id, locked_by, locked_at, failed_at) ON jobs TO " + u.User.Username())
		result = d.watch(d.open(monitorURL), Request{})
		mayHideColumns := d.Syntax == MySQL
		if d.keys(result) != "jobs:1" || mayHideColumns != (result.Suspects()[0].Veto == UncertainColumns) {
			d.Errorf("with column privileges: %+v", result)
		}

		want := RowSecurity
		if d.Syntax == MySQL {
			want = BlocksWriters
		}
		d.exec(d.either("ALTER TABLE jobs ENABLE ROW LEVEL SECURITY", "ALTER TABLE jobs ENGINE = MyISAM"))
		result = d.watch(d.open(monitorURL), Request{})
		if result.Tables[0].Unread != want {
			d.Errorf("%+v", result)
		}
	})
}

func TestLimitsAreReported(t *testing.T) {
	d := onPostgres(t)
	d.exec("CREATE TABLE a_jobs (id int PRIMARY KEY, locked_by text, locked_at timestamptz)",
		"INSERT INTO a_jobs SELECT n, repeat('x', 1000), now() - interval '1 hour' FROM generate_series(1, 300) n")
	d.createJobs("b_jobs")
	server := d.open(d.url)
	result := watch(t.Context(), server, PostgreSQL, Request{Limit: time.Minute}, 0, time.Millisecond)
	first := result.Tables[0]
	if !first.Truncated || len(first.Rows) < MostRows || first.Rows[0].Veto != Unprintable || result.Tables[1].Unread != OutOfTime {
		t.Fatalf("%+v", result)
	}
	if first.Rows[0].Age.Round(time.Hour) != time.Hour {
		t.Errorf("age %v", first.Rows[0].Age)
	}
	if d.keys(d.watch(server, Request{Key: "a_jobs:300"})) != "a_jobs:300" {
		t.Error("a row after the limit is not found by its key")
	}
}

func TestOldRowsDoNotHideAStuckJob(t *testing.T) {
	onEachServer(t, func(d *database) {
		var finished []string
		for id := range 3 * MostRows {
			finished = append(finished, fmt.Sprintf("(%d, '2024-01-02', '2024-01-03', 0)", id))
		}
		d.exec("CREATE TABLE jobs (id int PRIMARY KEY, fetched timestamp NULL, completed timestamp NULL, failed int)",
			"INSERT INTO jobs VALUES "+strings.Join(finished, ", ")+", (777, '2025-01-02', NULL, 2)")
		server := d.open(d.url)
		result := d.watch(server, Request{})
		if d.keys(result) != "jobs:777" || result.Tables[0].Truncated {
			d.Errorf("with end times: %s", d.keys(result))
		}
		d.exec("ALTER TABLE jobs DROP completed")
		result = d.watch(server, Request{})
		if !strings.HasSuffix(d.keys(result), " jobs:777") || !result.Tables[0].Truncated {
			d.Errorf("without them: %s", d.keys(result))
		}
	})
}

func TestNoUpdateForALockThatIsAcquiredByInsert(t *testing.T) {
	onEachServer(t, func(d *database) {
		d.exec("CREATE TABLE deploy_locks (id int PRIMARY KEY, locked_by text, locked_at timestamp NULL)")
		d.holdJob("deploy_locks", 1, "ci-7")
		rows := d.watch(d.open(d.url), Request{}).Suspects()
		if len(rows) != 1 || rows[0].Update != "" || rows[0].Veto != HeldByRow {
			d.Errorf("%+v", rows)
		}
	})
}
