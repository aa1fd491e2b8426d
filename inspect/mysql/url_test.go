package mysql

import (
	"crypto/tls"
	"errors"
	"strings"
	"testing"

	"dlock/inspect/access"
)

func TestURLs(t *testing.T) {
	for raw, want := range map[string]string{
		"mysql://app:p%40ss@db1/shop":                                          "app p@ss db1:3306/shop",
		"mysql2://app:a;b=c@db1/shop?pool=5":                                   "app a;b=c db1:3306/shop",
		"mysql+py_driver://app@db1/a%3Db":                                      "app  db1:3306/a=b",
		"mariadb://app@[::1]:3307":                                             "app  [::1]:3307",
		"mysql://db1/shop?charset=utf8mb4&parseTime=true":                      "look  db1:3306/shop",
		"jdbc:mysql://db1:3307/shop?user=a@b&password=p%26&serverTimezone=UTC": "a@b p& db1:3307/shop",
		"mysql://app@/shop?socket=/run/mysqld/mysqld.sock":                     "app  /run/mysqld/mysqld.sock/shop",
	} {
		got, err := parse(raw, access.Options{User: "look"})
		if err != nil || got.config.User+" "+got.config.Passwd+" "+got.addr() != want || len(got.config.Params) > 0 {
			t.Errorf("%s: %+v, %v; want %s", raw, got.config, err, want)
		}
	}
}

func TestRejectedURLsAreNotRepeated(t *testing.T) {
	for raw, want := range map[string]error{
		"mysql://app:1/secret@db1/shop":         errURL,
		"mysql://app:1?secret@db1/shop":         errURL,
		"mysql://app:1#secret@db1/shop":         errURL,
		"mysql://app:a@secret@db1/shop":         errURL,
		"mysql://app:secret%@db1/shop":          errURL,
		"mysql://app:secret@tcp(db1:3306)/shop": errURL,
		"mysql://app:secret@db1:70000":          errPort,
		"mysql://app:secret":                    errPort,
		"mysql://app:70000/secret@db1":          errURL,
		"mysql://app:secret@db1,db2/shop":       errSeveralHosts,
		"mysql://db1?ssl-mode=secret":           errTLSParameter,
		"mysql://db1?ssl_ca=/secret.pem":        errTLSParameter,
		"mysql://db1?trustStorePassword=secret": errTLSParameter,
	} {
		_, err := parse(raw, access.Options{})
		if !errors.Is(err, want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, want %v", raw, err, want)
		}
	}
}

func TestTLSParameters(t *testing.T) {
	verifying, insecure := &tls.Config{}, &tls.Config{InsecureSkipVerify: true}
	for _, c := range []struct {
		query   string
		options *tls.Config
		want    tlsMode // unspecified for a conflict
	}{
		{"", nil, preferred},
		{"useSSL=false&verifyServerCertificate=false", nil, disabled},
		{"ssl-mode=REQUIRED", nil, required},
		{"useSSL=true&verifyServerCertificate=true", nil, verifyCA},
		{"sslMode=verify-full", nil, verifyIdentity},
		{"tls=true", nil, verifyIdentity},
		{"", verifying, verifyIdentity},
		{"ssl-mode=PREFERRED", verifying, verifyIdentity},
		{"ssl-mode=VERIFY_CA", verifying, verifyCA},
		{"", insecure, required},
		{"ssl-mode=DISABLED", verifying, unspecified},
		{"ssl-mode=VERIFY_CA", insecure, unspecified},
	} {
		parsed, err := parse("mysql://db1?"+c.query, access.Options{TLS: c.options})
		got, config := required, parsed.config
		switch {
		case errors.Is(err, errTLSConflict):
			got = unspecified
		case err != nil:
			t.Fatal(err)
		case config.TLS == nil:
			got = disabled
		case config.AllowFallbackToPlaintext:
			got = preferred
		case !config.TLS.InsecureSkipVerify:
			got = verifyIdentity
		case config.TLS.VerifyConnection != nil:
			got = verifyCA
		}
		if got != c.want || config.AllowCleartextPasswords != (got >= verifyCA) {
			t.Errorf("%q with %v: mode %d, cleartext %t; want mode %d", c.query, c.options != nil, got, config.AllowCleartextPasswords, c.want)
		}
	}
}
