package postgres

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/access"
	"dlock/inspect/store"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// certificates are in PEM: an authority, a certificate for db.invalid with its key, and revocation lists.
func certificates() map[string]string {
	files := make(map[string]string)
	add := func(name, kind string, der []byte) {
		files[name] = string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	caKey, key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	from, until := time.Now().Add(-2*time.Hour), time.Now().Add(24*time.Hour)
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, NotBefore: from, NotAfter: until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign}
	ca = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey))))
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "db.invalid"}, DNSNames: []string{"db.invalid"}, NotBefore: from, NotAfter: until,
	}
	add("ca", "CERTIFICATE", ca.Raw)
	add("cert", "CERTIFICATE", must(x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), caKey)))
	add("key", "PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key)))
	for name, list := range map[string]x509.RevocationList{
		"clean": {NextUpdate: until}, "stale": {NextUpdate: from.Add(time.Hour)},
		"revoked": {NextUpdate: until, RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: leaf.SerialNumber, RevocationTime: from}}},
	} {
		list.Number, list.ThisUpdate = big.NewInt(1), from
		add(name, "X509 CRL", must(x509.CreateRevocationList(rand.Reader, &list, ca, caKey)))
	}
	return files
}

// The server is the test's own: it needs TLS and passwords, and other tests must not meet its bytes.
func TestOnAServerWithTLSAndOtherEncodings(t *testing.T) {
	t.Parallel()
	u := must(url.Parse(labtest.Start(t, lab.Config{Kind: lab.Postgres, Nodes: 1}).URL()))
	d := &database{T: t, url: u}
	d.admin = d.client("admin", "create role ann login password 'right'")
	t.Run("encodings", func(t *testing.T) { testEncodings(d.sub(t)) })
	t.Run("tunnel", func(t *testing.T) { testTunnelWithoutTLS(d.sub(t)) })
	t.Run("rejected password", func(t *testing.T) { testRejectedPassword(d.sub(t)) })
	t.Run("parameters", func(t *testing.T) { testParameters(d.sub(t)) })
}

func testEncodings(utf8 *database) {
	latin, japanese := utf8.in("latin", "encoding 'LATIN1' locale 'C'"), utf8.in("japanese", "encoding 'EUC_JP' locale 'C'")
	latin.client("ann", "select pg_advisory_lock(1) -- caf\xe9")
	latin.client("bob", "select pg_advisory_lock(2), hashtext('caf\xe9') -- \xff")
	japanese.client("cy", "select pg_advisory_lock(3) -- \xa4\xa2")
	utf8.client("dee", "select pg_advisory_lock(4, hashtext('€uro')) -- "+strings.Repeat("€", 600))
	latin.exec(latin.admin, "create table caf\xe9 (id int)")
	latin.client("eve", "begin; lock caf\xe9")
	latin.wait(latin.client("fay", "select 1"), "select from caf\xe9")
	for _, from := range []*database{utf8, latin, japanese} {
		from = from.sub(utf8.T)
		from.url = new(*from.url)
		from.url.RawQuery += "&client_encoding=UTF8"
		in := from.inspector(access.Options{})
		if got := fmt.Sprint(latin.lock(in, "1").Told.Details); !strings.Contains(got, "-- caf\xe9") {
			utf8.Errorf("from %s: %q", from.url.Path, got)
		}
		latin.lock(in, "2")
		japanese.lock(in, "3")
		latin.only(in, "table:")
	}
	if got := utf8.only(utf8.inspector(access.Options{}), "4,").Told.Details[0].Text; got != "€uro" {
		utf8.Errorf("the name is %q", got)
	}
	in := latin.inspector(access.Options{})
	latin.release(in, latin.plan(latin.lock(in, "table:\"caf\xe9\"")), "released")
}

func testTunnelWithoutTLS(d *database) {
	for mode, connects := range map[string]bool{"prefer": true, "allow": true, "disable": true, "require": false} {
		var logins []net.Conn
		dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, d.url.Host)
			if err == nil {
				logins = append(logins, conn)
			}
			return conn, err
		}
		t := must(parse("postgres://ann:right@db.invalid/postgres?sslmode="+mode, access.Options{Timeout: time.Minute, Dial: dial}))
		conn, err := t.connect(d.Context())
		if err == nil {
			err = cmp.Or(conn.Ping(d.Context()), conn.Close(d.Context()))
		}
		if (err == nil) != connects || len(logins) != 1 {
			d.Fatalf("sslmode=%s: %d logins, %v", mode, len(logins), err)
		}
		if !errors.Is(logins[0].Close(), net.ErrClosed) {
			d.Errorf("sslmode=%s: the tunnel was left open", mode)
		}
	}
}

func TestTheSSLParameterOfAsyncpg(t *testing.T) {
	for query, wantTLS := range map[string]bool{"ssl=require": true, "schema=public&ssl=disable": false} {
		c := must(parse("postgresql+asyncpg://ann@127.0.0.1/shop?"+query, access.Options{})).config
		if (c.TLSConfig != nil) != wantTLS || len(c.Fallbacks) > 0 || c.RuntimeParams["ssl"] != "" {
			t.Errorf("%s: %+v", query, c.Config)
		}
	}
}

func testRejectedPassword(d *database) {
	password, logins := "typo", 0
	s := must(Open("postgresql+psycopg2://ann@"+d.url.Host+"/postgres?schema=public&connection_limit=5", access.Options{
		Timeout:  time.Minute,
		Password: func(context.Context) (string, error) { return password, nil },
		Dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
			logins++
			return new(net.Dialer).DialContext(ctx, network, addr)
		},
	}))
	defer s.Close()
	for i := range 10 {
		if s.Look(d.Context(), store.Request{Retry: true, Refresh: i == 5}).Err == nil {
			d.Fatal("a wrong password was accepted")
		}
	}
	password = "right"
	if err := s.Look(d.Context(), store.Request{}).Err; err != nil || logins != 3 {
		d.Errorf("%d logins, want the first, a refresh and the new password; %v", logins, err)
	}
}

func testParameters(d *database) {
	dir, files, port := d.TempDir(), certificates(), d.url.Port()
	files["second"] = "other.invalid:*:*:ann:wrong\ndb.invalid:" + port + ":postgres:ann:right\n"
	files["default"] = "*:*:postgres:ann:wrong\n*:*:ann:ann:right\n"
	files["numeric"] = "127.0.0.1:*:*:ann:right\n"
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			d.Fatal(err)
		}
	}
	d.exec(d.admin, "create database ann")
	for _, name := range []string{"cert", "key"} {
		d.exec(d.admin, fmt.Sprintf("copy (select unnest(string_to_array('%s', E'\\n'))) to program 'umask 077; cat > server.%s'",
			files[name], strings.Replace(name, "cert", "crt", 1)))
	}
	connect := func(raw string) error {
		t, err := parse(raw, access.Options{Timeout: time.Minute})
		if err != nil {
			return err
		}
		conn, err := t.connect(d.Context())
		if err != nil {
			return failure(err)
		}
		return conn.Close(d.Context())
	}
	const plain, named = "ann:right@127.0.0.1:PORT/postgres?", "ann:right@db.invalid:PORT/postgres?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert=DIR/ca"
	expand := strings.NewReplacer("PORT", port, "DIR", dir).Replace
	// That the server has no TLS is the cause of a failure only if the URL requires TLS.
	for params, cause := range map[string]string{"sslmode=prefer&require_auth=none": "require_auth", "sslmode=require": "refused TLS"} {
		if err := connect("postgres://" + expand(plain) + params); err == nil || !strings.Contains(err.Error(), cause) {
			d.Errorf("%s: %v, want %q", params, err, cause)
		}
	}
	for _, sql := range []string{"alter system set ssl = on", "alter system set ssl_max_protocol_version = 'TLSv1.2'", "select pg_reload_conf()"} {
		d.exec(d.admin, sql)
	}
	labtest.Eventually(d.T, "TLS is on", func() bool { return connect("postgres://"+expand(named)) == nil })
	psql := serversPsql(d)
	for _, c := range []struct {
		url, fails string
		notIn15    bool
	}{
		{url: plain + "keepalives=1&keepalives_idle=30&keepalives_interval=5&keepalives_count=3&tcp_user_timeout=5000&gssencmode=disable&requirepeer=x" +
			"&fallback_application_name=x&sslcompression=0&client_encoding=auto&sslcrl=DIR/revoked&ssl_min_protocol_version=TLSv1.2"},
		{url: plain + "load_balance_hosts=random&keepalives=0&gssencmode=prefer", notIn15: true},
		{url: plain + "keepalives_idle=soon", fails: "an integer"},
		{url: plain + "gssencmode=require", fails: "no GSSAPI encryption"},
		{url: plain + "sslmode=require&ssl_min_protocol_version=TLSv1.3", fails: "protocol version"},
		{url: plain + "ssl_min_protocol_version=SSLv3", fails: "must specify a range"},
		{url: plain + "hostaddr=db.invalid", fails: "numeric address"},
		{url: strings.Replace(named, "db.invalid", "other.invalid", 1), fails: "not other.invalid"},
		{url: strings.Replace(named, "db.invalid", "other.invalid", 1) + "&sslmode=verify-ca"},
		{url: named + "&sslcrl=DIR/clean"},
		{url: named + "&sslcrl=DIR/missing"},
		{url: named + "&sslcrl=DIR/revoked", fails: "has been revoked"},
		{url: named + "&sslmode=verify-ca&sslcrl=DIR/stale", fails: "no current revocation list"},
		{url: named + "&sslcrldir=DIR", fails: "no current revocation list"},
		{url: "ann@/postgres?hostaddr=127.0.0.1&port=PORT&sslmode=require&passfile=DIR/numeric"},
		{url: "ann@127.0.0.1:PORT?passfile=DIR/default"},
		{url: "ann@/postgres?host=DIR,db.invalid&port=PORT&hostaddr=,127.0.0.1&passfile=DIR/second"},
		{url: "ann@other.invalid:PORT,db.invalid:PORT/postgres?hostaddr=127.0.0.1,127.0.0.1&passfile=DIR/second", fails: "password authentication failed"},
		{url: "ann:right@127.0.0.1:PORT,127.0.0.1:PORT/postgres?target_session_attrs=prefer-standby"},
	} {
		raw := "postgres://" + expand(c.url)
		if err := connect(raw); (err == nil) != (c.fails == "") || err != nil && !strings.Contains(err.Error(), c.fails) {
			d.Errorf("%s: %v, want %q", c.url, err, c.fails)
		}
		if !c.notIn15 {
			if out, err := exec.CommandContext(d.Context(), psql, "-Xwc", "select", raw).CombinedOutput(); (err == nil) != (c.fails == "") {
				d.Errorf("%s: psql differs: %s", c.url, out)
			}
		}
	}
}

func TestVerifyCAWithoutARootNamesTheRemedy(t *testing.T) {
	mismatch := x509.HostnameError{Certificate: &x509.Certificate{DNSNames: []string{"db"}}, Host: "other"}
	text := failure(fmt.Errorf("write failed: %w", mismatch)).Text
	if !strings.Contains(text, "not other") || !strings.Contains(text, "sslrootcert=FILE") {
		t.Error(text)
	}
}

// serversPsql returns the psql that was installed with the server. The one on Debian's PATH is
// a wrapper that sets variables of its own, and so connects differently.
func serversPsql(d *database) string {
	var folder string
	err := d.admin.QueryRow(d.Context(), "select setting from pg_config where name = 'BINDIR'").Scan(&folder)
	if err != nil {
		d.Fatal(err)
	}
	return filepath.Join(folder, "psql")
}

func TestProtectionsThatCannotBeGivenAreRejected(t *testing.T) {
	for _, c := range []struct{ variable, value, url string }{
		{"PGGSSENCMODE", "require", "postgres://db.invalid"},
		{"PGREQUIREPEER", "postgres", "postgres://?host=/no/such/socket"},
		{"PGREQUIRESSL", "1", "postgres://db.invalid"},
	} {
		t.Run(c.variable, func(t *testing.T) {
			t.Setenv(c.variable, c.value)
			if _, err := parse(c.url, access.Options{}); err == nil || !strings.Contains(err.Error(), strings.ToLower(c.variable[2:])) {
				t.Error(err)
			}
		})
	}
}

func TestSymfonysParametersAreNotSentToTheServer(t *testing.T) {
	settings := must(parse("postgresql://app@127.0.0.1/app?serverVersion=16&charset=utf8", access.Options{})).config.RuntimeParams
	if settings["serverVersion"] != "" || settings["charset"] != "" {
		t.Error(settings)
	}
}
