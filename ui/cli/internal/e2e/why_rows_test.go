package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"dlock/inspect/testdata/mysqltest"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// lockTables has a stuck migration, a job with a status and a hostile holder, and a table that dlock does not pick.
var lockTables = []string{
	"CREATE TABLE migration_lock (id int PRIMARY KEY, locked boolean, lockedby text, lockgranted timestamp NULL)",
	"INSERT INTO migration_lock VALUES (1, true, 'deploy-7', '2024-01-02 03:04:05')",
	"CREATE TABLE jobs (id varchar(20) PRIMARY KEY, status text, locked_by text, locked_at timestamp NULL)",
	"INSERT INTO jobs VALUES ('\x1b[2J$(id)', 'running', '\x1b]0;x\a', '2024-01-02 03:04:05')",
	"CREATE TABLE periods (id int PRIMARY KEY, locked_by text, locked_at date)",
	"INSERT INTO periods VALUES (1, 'ann', '2024-01-02')",
	"CREATE TABLE nightly_totals (id int PRIMARY KEY, total int)",
}

// startWhy runs dlock why in the background, since it watches rows for seconds. The function that it returns waits for
// exit code 0, and checks that the output has the phrases, no control characters and no password.
func startWhy(t *testing.T, url string, args ...string) func(phrases ...string) string {
	var out bytes.Buffer
	ended := make(chan int, 1)
	go func() {
		env := []string{"DLOCK_NODES=" + url, "DLOCK_TIMEOUT=1m"}
		ended <- cli.Main(t.Context(), append([]string{"why"}, args...), env, strings.NewReader(""), &out, &out)
	}()
	return func(phrases ...string) string {
		t.Helper()
		code := <-ended
		if code != exit.OK || strings.ContainsAny(out.String(), "\x1b\a") || strings.Contains(out.String(), mysqltest.Password) {
			t.Errorf("%v: exit code %d\n%s", args, code, &out)
		}
		for _, phrase := range phrases {
			if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), phrase) {
				t.Errorf("%v: no %q in\n%s", args, phrase, &out)
			}
		}
		return out.String()
	}
}

// testLockRows gives a glob instead of no argument, which leaves out the locks of other tests on the server.
func testLockRows(t *testing.T, url, schema string) {
	migration := schema + "/migration_lock:1"
	list, asJSON, row := startWhy(t, url, schema+"/*"), startWhy(t, url, schema+"/*", "-o", "json"), startWhy(t, url, migration)
	withStatus, named, free := startWhy(t, url, schema+"/jobs"), startWhy(t, url, schema+"/periods"), startWhy(t, url, schema+"/jobs:7")
	bare := startWhy(t, url, "nightly_totals")
	part := startWhy(t, url, "NIGHTLY_tot")

	out := list("stayed held, and dlock cannot see whether", migration+" deploy-7 2024-01-02 03:04:05", "dlock why "+migration,
		"Lock tables read: "+schema+"/migration_lock, "+schema+"/jobs.", "dlock why SCHEMA/TABLE")
	if strings.Contains(out, "UPDATE") || strings.Contains(out, "periods") {
		t.Error(out)
	}
	row("the age is unknown Make sure that the holder is dead", "if the row has changed", "UPDATE")
	withStatus(`holder \x1b]0;x\x07`, "dlock prints no UPDATE")
	named(schema+"/periods:1 stayed held", "that this is a lock", "UPDATE")
	free("No row with the key "+schema+"/jobs:7 is marked as held", "dlock why")

	bare("The table " + schema + "/nightly_totals has no columns")
	part("Similar names: ", schema+"/nightly_totals")

	out = asJSON()
	harness.WantJSON(t, "why", out)
	var doc struct {
		Checked  int
		Tables   []struct{ Read bool }
		Suspects []struct {
			Key      string
			Problem  bool
			Commands []string
		}
	}
	if err := json.Unmarshal([]byte(out), &doc); err != nil || doc.Checked != 2 || len(doc.Tables) != 2 || len(doc.Suspects) != 2 {
		t.Fatal(err, out)
	}
	first := doc.Suspects[0]
	if first.Key != migration || first.Problem || len(first.Commands) != 1 || len(doc.Suspects[1].Commands) != 0 || !doc.Tables[0].Read {
		t.Error(out)
	}
}

func TestWhyReadsLockRowsInMySQL(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		d.Exec(lockTables...)
		testLockRows(t, d.UserURL("PROCESS ON *.*", "SELECT ON performance_schema.*"), d.Name)
	})
}

func TestWhyReadsLockRowsInPostgres(t *testing.T) {
	u, err := url.Parse(os.Getenv("DLOCK_TEST_POSTGRES"))
	if err != nil || u.Host == "" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to its URL")
	}
	t.Parallel()
	run := func(url string, statements ...string) {
		conn, err := pgx.Connect(context.Background(), url)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close(context.Background()) }()
		for _, statement := range statements {
			if _, err := conn.Exec(context.Background(), statement); err != nil {
				t.Fatal(err)
			}
		}
	}
	server, name := u.String(), "rows"+strings.ToLower(rand.Text()[:10])
	run(server, "CREATE DATABASE "+name, "CREATE ROLE "+name+" LOGIN PASSWORD '"+mysqltest.Password+"' IN ROLE pg_monitor")
	t.Cleanup(func() { run(server, "DROP DATABASE "+name+" WITH (FORCE)", "DROP ROLE "+name) })
	u.Path = "/" + name
	run(u.String(), lockTables...)
	asOwner := u.String()

	u.User = url.UserPassword(name, mysqltest.Password)
	list, named := startWhy(t, u.String(), "public/*"), startWhy(t, u.String(), "public/jobs", "-o", "json")
	testLockRows(t, asOwner, "public")
	list("2 lock tables could not be read", "public/jobs (this user lacks the SELECT privilege)", "GRANT SELECT")
	harness.WantJSON(t, "why", named(`"complete": true`, `"status": "unknown"`, `"read": false`))
}
