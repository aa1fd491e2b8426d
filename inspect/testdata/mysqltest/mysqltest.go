// Package mysqltest gives tests real MariaDB and MySQL servers.
package mysqltest

import (
	"context"
	"crypto/rand"
	"database/sql"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
)

// Database is one test's database, and the source of its users and sessions.
type Database struct {
	*Server
	// Name is unique, so it also serves as a prefix of lock names on a shared server.
	Name string
	t    testing.TB
}

// Each runs the test in parallel on both shared servers, with a database of its own.
func Each(t *testing.T, test func(t *testing.T, d *Database)) {
	t.Parallel()
	for _, flavor := range Flavors {
		t.Run(string(flavor), func(t *testing.T) {
			t.Parallel()
			test(t, Shared(t, flavor).NewDatabase(t))
		})
	}
}

func uniqueName() string { return "t" + strings.ToLower(rand.Text()[:10]) }

// NewDatabase creates an empty database.
func (s *Server) NewDatabase(t testing.TB) *Database {
	t.Helper()
	d := &Database{Server: s, t: t}
	name := uniqueName()
	d.Exec("CREATE DATABASE " + name)
	d.Name = name
	return d
}

// Exec runs statements as root, in a session that ends after them.
func (d *Database) Exec(statements ...string) {
	d.t.Helper()
	d.Session(statements...).Close()
}

// URL is that of root, who has no password.
func (d *Database) URL() string { return "mysql://root@" + d.Addr + "/" + d.Name }

// Password is that of each user from [Database.UserURL].
const Password = "s3cret-of-the-test"

// UserURL creates a user who can read the database, and has further grants such as "PROCESS ON *.*".
func (d *Database) UserURL(grants ...string) string {
	d.t.Helper()
	user := uniqueName()
	statements := []string{
		"CREATE USER " + user + " IDENTIFIED BY '" + Password + "'",
		"GRANT SELECT ON " + d.Name + ".* TO " + user,
	}
	for _, grant := range grants {
		statements = append(statements, "GRANT "+grant+" TO "+user)
	}
	d.Exec(statements...)
	return "mysql://" + user + ":" + Password + "@" + d.Addr + "/" + d.Name
}

// Session is one connection of root to the database.
type Session struct {
	*sql.Conn
	ID     int64
	db     *sql.DB
	ctx    context.Context
	cancel context.CancelFunc
	t      testing.TB
}

// Session connects and runs the statements. The session ends with the test.
func (d *Database) Session(statements ...string) *Session {
	d.t.Helper()
	s := &Session{db: d.open(d.Name), t: d.t}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	conn, err := s.db.Conn(s.ctx)
	if err != nil {
		d.t.Fatal(err)
	}
	s.Conn = conn
	d.t.Cleanup(s.Close)
	if err := s.QueryRowContext(s.ctx, "SELECT CONNECTION_ID()").Scan(&s.ID); err != nil {
		d.t.Fatal(err)
	}
	s.Exec(statements...)
	return s
}

func (s *Server) open(database string) *sql.DB {
	c := driver.NewConfig()
	c.User = "root"
	c.Net = "tcp"
	c.Addr = s.Addr
	c.DBName = database
	c.Logger = &driver.NopLogger{}
	connector, _ := driver.NewConnector(c) // fails only for an invalid configuration
	return sql.OpenDB(connector)
}

// Exec runs statements that must succeed.
func (s *Session) Exec(statements ...string) {
	s.t.Helper()
	for _, statement := range statements {
		if _, err := s.ExecContext(s.ctx, statement); err != nil {
			s.t.Fatalf("%s: %v", statement, err)
		}
	}
}

// Start runs a statement that is expected to wait. The channel gets its result.
func (s *Session) Start(statement string) <-chan error {
	done := make(chan error, 1)
	go func() {
		_, err := s.ExecContext(s.ctx, statement)
		done <- err
	}()
	return done
}

// Close disconnects, also during a statement.
func (s *Session) Close() {
	s.cancel()
	_ = s.Conn.Close()
	_ = s.db.Close()
}
