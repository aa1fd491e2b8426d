package mysql

import (
	"context"
	"crypto/tls"
	"database/sql"
	sqldriver "database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"

	driver "github.com/go-sql-driver/mysql"

	"dlock/inspect/evidence"
)

// conn is one session. It is read-only and in autocommit, so it holds no lock between statements.
// The server stops a query after the target's Timeout, and one that waits for a table's lock after a second at most.
type conn struct {
	*sql.Conn
	db      *sql.DB
	wire    *wire
	version string
	mariaDB bool
}

// wire keeps the error of a failed read, which the driver replaces with "invalid connection". That of a
// tunnel says why it failed.
type wire struct {
	net.Conn
	failed atomic.Pointer[error]
}

func (w *wire) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if err != nil {
		w.failed.CompareAndSwap(nil, &err)
	}
	return n, err
}

// abortedHandshake is a failure after which dlock, and not the server, has closed the connection.
type abortedHandshake struct{ *evidence.Failure }

func (e abortedHandshake) Unwrap() error { return e.Failure }

// connect logs in. Its error has an [evidence.Failure].
func (t *target) connect(ctx context.Context) (_ *conn, err error) {
	config := t.config.Clone()
	if t.Password != nil {
		if config.Passwd, err = t.Password(ctx); err != nil {
			return nil, &evidence.Failure{Cause: evidence.Denied, Text: "no password: " + err.Error()}
		}
	}

	defer func() {
		if err != nil && t.Refused != nil && evidence.FailureOf(err).Cause == evidence.Denied {
			t.Refused()
		}
	}()
	if err := t.login.Check(config.Passwd); err != nil {
		return nil, err
	}

	dial := t.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	c := &conn{wire: new(wire)}
	config.DialFunc = func(ctx context.Context, network, addr string) (_ net.Conn, err error) {
		c.wire.Conn, err = dial(ctx, network, addr)
		return c.wire, err
	}
	connector, err := driver.NewConnector(config)
	if err != nil {
		return nil, c.failure(err)
	}
	c.db = sql.OpenDB(connector)

	ctx, cancel := context.WithTimeout(ctx, t.DialTimeout)
	defer cancel()
	if err := c.start(ctx, t); err != nil {
		f := c.failure(err)
		c.close()
		return nil, t.loginError(config.Passwd, err, f)
	}
	return c, nil
}

// loginError remembers a rejected password, and returns the error of a failed login. f classifies err.
func (t *target) loginError(password string, err error, f *evidence.Failure) error {
	switch errorNumber(err) {
	case loginDenied, loginDeniedNoPassword, tooManyFailedLogins:
		t.login.Reject(password, f)
	case databaseDenied:
		f.Text += "; GRANT SELECT on that database to this user, or leave it out of the URL"
	}

	_, isUnverified := errors.AsType[*tls.CertificateVerificationError](err)
	if isUnverified || errors.Is(err, driver.ErrNoTLS) || errors.Is(err, driver.ErrCleartextPassword) {
		return abortedHandshake{f}
	}
	return f
}

func (c *conn) start(ctx context.Context, t *target) (err error) {
	if c.Conn, err = c.db.Conn(ctx); err != nil {
		return err
	}
	if err := c.QueryRowContext(ctx, "SELECT VERSION()").Scan(&c.version); err != nil {
		return err
	}

	c.mariaDB = strings.Contains(c.version, "MariaDB")
	limits := fmt.Sprintf("lock_wait_timeout = 1, max_execution_time = %d", max(1, t.Timeout.Milliseconds()))
	if c.mariaDB {
		limits = fmt.Sprintf("lock_wait_timeout = 0, max_statement_time = %f", t.Timeout.Seconds())
	}
	// The server's default sql_mode could change how quotes and backslashes are read.
	if _, err := c.ExecContext(ctx, "SET SESSION autocommit = 1, sql_mode = '', "+limits); err != nil {
		return err
	}
	_, err = c.ExecContext(ctx, "SET SESSION TRANSACTION READ ONLY")
	return err
}

func (c *conn) close() {
	if c.Conn != nil {
		_ = c.Close()
	}
	_ = c.db.Close()
}

// The numbers of the server's errors.
const (
	tooManyConnections     = 1040
	databaseDenied         = 1044
	loginDenied            = 1045
	unknownDatabase        = 1049
	shuttingDown           = 1053
	hostBlocked            = 1129
	hostDenied             = 1130
	tableDenied            = 1142
	columnDenied           = 1143
	noSuchTable            = 1146
	tooManyUserConnections = 1203
	userLimitReached       = 1226
	privilegeMissing       = 1227
	loginDeniedNoPassword  = 1698
	passwordMustChange     = 1820
	passwordExpired        = 1862
	statementTimeout       = 1969 // MariaDB
	queryTimeout           = 3024 // MySQL
	accountLocked          = 3118
	secureTransportOnly    = 3159
	tooManyFailedLogins    = 3955
)

// errorNumber is 0 for an error that the server did not send.
func errorNumber(err error) uint16 {
	e, ok := errors.AsType[*driver.MySQLError](err)
	if !ok {
		return 0
	}
	return e.Number
}

// failure classifies an error of this connection.
func (c *conn) failure(err error) *evidence.Failure {
	isBroken := errors.Is(err, driver.ErrInvalidConn) || errors.Is(err, sqldriver.ErrBadConn)
	cause := c.wire.failed.Load()
	if isBroken && cause != nil {
		err = *cause
	}

	rejected, isRejected := errors.AsType[*driver.MySQLError](err)
	certificate, isUnverified := errors.AsType[*tls.CertificateVerificationError](err)
	network, isNetwork := errors.AsType[*net.OpError](err)
	switch {
	case isRejected:
		return serverFailure(rejected)
	case errors.Is(err, context.DeadlineExceeded), isNetwork && network.Timeout():
		return &evidence.Failure{Cause: evidence.TimedOut, Text: "timed out"}
	case isUnverified:
		return &evidence.Failure{Text: "TLS: " + certificate.Err.Error() + "; see --cacert and --sni"}
	case errors.Is(err, driver.ErrNoTLS):
		return &evidence.Failure{Text: "TLS: the server does not offer it"}
	case errors.Is(err, driver.ErrCleartextPassword):
		return &evidence.Failure{
			Cause: evidence.Denied,
			Text:  "this user's password is sent as plain text, which needs verified TLS; add --tls or --cacert",
		}
	case isNetwork:
		return &evidence.Failure{Text: network.Err.Error()}
	case errors.Is(err, io.EOF), isBroken && cause == nil:
		return &evidence.Failure{Text: "the server closed the connection"}
	}
	return evidence.FailureOf(err)
}

func serverFailure(e *driver.MySQLError) *evidence.Failure {
	f := &evidence.Failure{Cause: evidence.OtherCause, Text: e.Message}
	switch e.Number {
	case loginDenied, loginDeniedNoPassword:
		f.Cause = evidence.Denied
		f.RejectsLogin = true
		f.Text = e.Message + "; set DLOCK_PASSWORD, or add --askpass"
	case secureTransportOnly:
		f.Cause = evidence.Denied
		f.Text = "the server requires TLS; add --tls"
	case databaseDenied, unknownDatabase, hostBlocked, hostDenied, tableDenied, columnDenied, privilegeMissing,
		passwordMustChange, passwordExpired, accountLocked, tooManyFailedLogins:
		f.Cause = evidence.Denied
	case tooManyConnections, tooManyUserConnections, userLimitReached, shuttingDown:
		f.Cause = evidence.NotServing
	case statementTimeout, queryTimeout:
		f.Cause = evidence.TimedOut
		f.Text = "timed out"
	}
	return f
}
