package mysql

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"dlock/inspect/access"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/testdata/mysqltest"
)

// patient keeps a busy machine from timing a test out.
const patient = time.Minute

func login(t *testing.T, url string, o access.Options) (*conn, *evidence.Failure) {
	t.Helper()
	if o.Timeout == 0 {
		o.Timeout = patient
	}
	parsed, err := parse(url, o)
	if err != nil {
		t.Fatal(err)
	}
	c, err := parsed.connect(t.Context())
	if err != nil {
		return nil, evidence.FailureOf(err)
	}
	t.Cleanup(c.close)
	return c, nil
}

func wantFailure(t *testing.T, f *evidence.Failure, cause evidence.Cause, text string) {
	t.Helper()
	if f == nil || f.Cause != cause || !strings.Contains(f.Text, text) {
		t.Errorf("got %+v, want cause %d and %q", f, cause, text)
	}
}

func TestTheSessionCannotWrite(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		d.Exec("CREATE TABLE t (id int PRIMARY KEY)")
		c, f := login(t, d.URL(), access.Options{})
		if f != nil || c.mariaDB != (d.Flavor == mysqltest.MariaDB) {
			t.Fatal(c, f)
		}
		_, err := c.ExecContext(t.Context(), "INSERT INTO t VALUES (1)")
		if err == nil || !strings.Contains(err.Error(), "READ ONLY") {
			t.Errorf("INSERT: %v", err)
		}
	})
}

func TestPasswords(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		url, password, refusals := d.UserURL(), "wrong", 0
		o := access.Options{Password: func(context.Context) (string, error) { return password, nil }, Refused: func() { refusals++ }}
		bare := strings.Replace(url, ":"+mysqltest.Password, "", 1)
		_, f := login(t, bare, o)
		wantFailure(t, f, evidence.Denied, "--askpass")
		_, fromURL := login(t, url+"?ssl-mode=DISABLED", o)
		password = mysqltest.Password
		_, fromOptions := login(t, bare+"?socket="+d.Dir+"/socket", o)
		if fromURL != nil || fromOptions != nil || refusals != 1 {
			t.Errorf("from the URL: %v; from the options: %v; %d refusals", fromURL, fromOptions, refusals)
		}
		_, f = login(t, d.URL()+"_missing", access.Options{})
		wantFailure(t, f, evidence.Denied, "Unknown database")
	})
}

func TestAMistypedPasswordDoesNotLockTheAccount(t *testing.T) {
	t.Parallel()
	d := mysqltest.Shared(t, mysqltest.MySQL).NewDatabase(t)
	d.Exec("CREATE USER " + d.Name + " IDENTIFIED BY 'right' FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME 1")
	password := "typo"
	s, _ := Open("mysql://"+d.Name+"@"+d.Addr, access.Options{Timeout: patient, Password: func(context.Context) (string, error) { return password, nil }})
	defer s.Close()
	for i := range 10 {
		wantFailure(t, evidence.FailureOf(s.Look(t.Context(), store.Request{Retry: true, Refresh: i == 5}).Err), evidence.Denied, "--askpass")
	}
	password = "right"
	if err := s.Look(t.Context(), store.Request{}).Err; err != nil {
		t.Error(err)
	}
	_, f := login(t, "mysql://"+d.Name+":right@"+d.Addr+"/"+d.Name, access.Options{})
	wantFailure(t, f, evidence.Denied, "GRANT SELECT")
}

// MySQL generates a CA and a certificate without a host name. MariaDB before 11.4 has no TLS by default.
func TestTLS(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		_, f := login(t, d.URL(), access.Options{TLS: &tls.Config{}})
		wantFailure(t, f, evidence.Unreachable, "TLS: ")
		if d.Flavor == mysqltest.MariaDB {
			return
		}
		_, f = login(t, d.URL()+"?ssl-mode=VERIFY_CA", access.Options{})
		wantFailure(t, f, evidence.Unreachable, "--cacert")
		ca, err := os.ReadFile(d.Dir + "/data/ca.pem")
		trusting := &tls.Config{RootCAs: x509.NewCertPool()}
		if err != nil || !trusting.RootCAs.AppendCertsFromPEM(ca) {
			t.Fatal(err)
		}
		_, f = login(t, d.URL(), access.Options{TLS: trusting})
		wantFailure(t, f, evidence.Unreachable, "--sni")
		for query, options := range map[string]*tls.Config{"": nil, "?ssl-mode=VERIFY_CA": trusting} {
			c, f := login(t, d.URL()+query, access.Options{TLS: options})
			if f != nil {
				t.Fatal(f)
			}
			var name, cipher string
			if err := c.QueryRowContext(t.Context(), "SHOW STATUS LIKE 'Ssl_cipher'").Scan(&name, &cipher); err != nil || cipher == "" {
				t.Errorf("%q: cipher %q, %v", query, cipher, err)
			}
		}
	})
}

func TestATunnelResolvesTheHost(t *testing.T) {
	mysqltest.Each(t, func(t *testing.T, d *mysqltest.Database) {
		var asked string
		_, f := login(t, "mysql://root@db.invalid", access.Options{Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
			asked = addr
			return new(net.Dialer).DialContext(ctx, network, d.Addr)
		}})
		if f != nil || asked != "db.invalid:3306" {
			t.Errorf("%v, after a dial of %q", f, asked)
		}
	})
}

type failingTunnel struct{ net.Conn }

func (failingTunnel) Read([]byte) (int, error) { return 0, errors.New("ssh: no route to host") }

func TestServersThatDoNotReply(t *testing.T) {
	for want, end := range map[string]func(ours, theirs net.Conn) net.Conn{
		"timed out":                        func(ours, _ net.Conn) net.Conn { return ours },
		"the server closed the connection": func(ours, theirs net.Conn) net.Conn { _ = theirs.Close(); return ours },
		"ssh: no route to host":            func(ours, _ net.Conn) net.Conn { return failingTunnel{ours} },
	} {
		o := access.Options{Dial: func(context.Context, string, string) (net.Conn, error) { return end(net.Pipe()), nil }}
		if want == "timed out" {
			o.Timeout = 10 * time.Millisecond
		}
		_, f := login(t, "mysql://root@db.invalid", o)
		if f == nil || f.Text != want {
			t.Errorf("got %v, want %s", f, want)
		}
	}
}
