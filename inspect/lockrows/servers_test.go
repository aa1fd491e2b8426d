package lockrows

import (
	"context"
	"crypto/rand"
	"database/sql"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"dlock/inspect/access"
	"dlock/inspect/mysql"
	"dlock/inspect/postgres"
	"dlock/inspect/testdata/mysqltest"
)

// database is an empty database on a real server.
type database struct {
	*testing.T
	Syntax
	schema string
	// url is an administrator's, and monitorURL returns that of a user who may read no table.
	url        string
	monitorURL func() string
	// session connects, and returns the function that runs a statement there.
	session func() func(statement string) error
	admin   func(statement string) error
}

func onEachServer(t *testing.T, test func(d *database)) {
	t.Parallel()
	t.Run("postgres", func(t *testing.T) { test(onPostgres(t)) })
	for _, flavor := range mysqltest.Flavors {
		t.Run(string(flavor), func(t *testing.T) { test(onMySQL(t, flavor)) })
	}
}

func onPostgres(t *testing.T) *database {
	raw := os.Getenv("DLOCK_TEST_POSTGRES")
	if raw == "" && os.Getenv("DLOCK_REQUIRE_POSTGRES") != "1" {
		t.Skip("needs a PostgreSQL server; set DLOCK_TEST_POSTGRES to a superuser's URL")
	}
	u, err := url.Parse(raw)
	if err != nil || u.Host == "" {
		t.Fatal("DLOCK_TEST_POSTGRES is no URL")
	}
	t.Parallel()
	d, name := &database{T: t, Syntax: PostgreSQL, schema: "public"}, "rows"+strings.ToLower(rand.Text()[:10])
	d.session = func() func(string) error {
		conn, err := pgx.Connect(t.Context(), u.String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.PgConn().Conn().Close() })
		return func(statement string) error {
			_, err := conn.Exec(context.Background(), statement)
			return err
		}
	}
	server := d.session()
	d.must(server("CREATE DATABASE " + name))
	t.Cleanup(func() {
		d.must(server("DROP DATABASE " + name + " WITH (FORCE)"))
		d.must(server("DROP ROLE IF EXISTS " + name))
	})
	u.Path = "/" + name
	d.url, d.admin = u.String(), d.session()
	d.monitorURL = func() string {
		d.exec("CREATE ROLE " + name + " LOGIN PASSWORD 'secret' IN ROLE pg_monitor")
		monitor := *u
		monitor.User = url.UserPassword(name, "secret")
		return monitor.String()
	}
	return d
}

func onMySQL(t *testing.T, flavor mysqltest.Flavor) *database {
	t.Parallel()
	db := mysqltest.Shared(t, flavor).NewDatabase(t)
	d := &database{T: t, Syntax: MySQL, schema: db.Name, url: db.URL()}
	d.session = func() func(string) error {
		s := db.Session()
		return func(statement string) error { return <-s.Start(statement) }
	}
	d.admin = d.session()
	d.monitorURL = func() string {
		u, err := url.Parse(db.UserURL("PROCESS ON *.*", "SHOW VIEW ON "+db.Name+".*"))
		d.must(err)
		d.exec("REVOKE SELECT ON " + db.Name + ".* FROM " + u.User.Username())
		return u.String()
	}
	return d
}

func (d *database) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d *database) exec(statements ...string) {
	d.Helper()
	for _, statement := range statements {
		d.must(d.admin(statement))
	}
}

// either chooses by the server's syntax.
func (d *database) either(onPostgres, onMySQL string) string {
	if d.Syntax == MySQL {
		return onMySQL
	}
	return onPostgres
}

// spy is a connection that calls before with each query.
type spy struct {
	server access.Server
	before func(query string)
}

func (s spy) Select(ctx context.Context, query string) ([][]sql.NullString, error) {
	if s.before != nil {
		s.before(query)
	}
	return s.server.(Server).Select(ctx, query)
}

func (d *database) open(url string) spy {
	open := postgres.Open
	if d.Syntax == MySQL {
		open = mysql.Open
	}
	server, err := open(url, access.Options{Timeout: time.Minute, ReadOnly: true})
	d.must(err)
	d.Cleanup(server.Close)
	return spy{server: server}
}

// watch has a short window and a long limit, so that it is quick and does not depend on the machine's speed.
func (d *database) watch(server Server, r Request) *Result {
	d.Helper()
	r.Limit = 5 * time.Minute
	result := watch(d.Context(), server, d.Syntax, r, time.Minute, 50*time.Millisecond)
	d.must(result.Err)
	return result
}

// keys lists the rows without their schema.
func (d *database) keys(r *Result) string {
	return join(r.Suspects(), " ", func(row Row) string { return strings.TrimPrefix(row.Key, d.schema+"/") })
}
