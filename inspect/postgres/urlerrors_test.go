package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dlock/inspect/access"
)

func TestARejectedSettingIsNamedWithoutItsValue(t *testing.T) {
	dir, files := t.TempDir(), certificates()
	t.Setenv("HOME", dir) // ~/.postgresql may have a certificate and a key
	t.Setenv("APPDATA", dir)
	files["text"] = "text"
	files["services"] = "[other]\nhost=db.invalid\n"
	files["encrypted"] = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\nAAAA\n-----END RSA PRIVATE KEY-----\n"
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for params, want := range map[string]string{
		"sslcert=DIR/cert":                                         "needs both sslcert and sslkey",
		"sslkey=DIR/key":                                           "needs both sslcert and sslkey",
		"sslcert=DIR/cert&sslkey=DIR/text":                         "sslkey must name",
		"sslcert=DIR/cert&sslkey=DIR/encrypted":                    "sslkey is encrypted",
		"sslcert=DIR/cert&sslkey=DIR/encrypted&sslpassword=s3cr3t": "sslkey is encrypted",
		"sslcert=DIR/ca&sslkey=DIR/key":                            "a certificate and its private key",
		"sslcert=DIR/cert&sslkey=DIR/s3cr3t":                       "cannot read a file",
		"sslmode=verify-ca&sslrootcert=DIR/text":                   "sslrootcert must name",
		"sslmode=s3cr3t":                                           "sslmode must be",
		"sslcertmode=s3cr3t":                                       "sslcertmode must be",
		"service=s3cr3t&servicefile=DIR/services":                  "service was not found",
		"connect_timeout=s3cr3t":                                   "connect_timeout must be",
		"target_session_attrs=s3cr3t":                              "target_session_attrs must be",
		"channel_binding=s3cr3t":                                   "channel_binding must be",
		"require_auth=s3cr3t":                                      "require_auth must",
		"max_protocol_version=s3cr3t":                              "max_protocol_version must",
		"port=s3cr3t&min_protocol_version=3.0":                     "the port is invalid",
		"port=99999":                                               "the port is invalid",
	} {
		_, err := parse("postgres://ann:s3cr3t@db.invalid/shop?"+strings.ReplaceAll(params, "DIR", dir), access.Options{})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: %v, want %q", params, err, want)
		}
	}
}

func TestDbnameOverridesThePathAsInLibpq(t *testing.T) {
	t.Setenv("PGDATABASE", "other")
	for rest, want := range map[string]string{"/a?dbname=b": "b", "/?dbname=b": "b", "/a?dbname=a": "a", "/a": "a", "": "other"} {
		got, err := parse("postgres://ann@db.invalid"+rest, access.Options{})
		if err != nil {
			t.Errorf("%s: %v", rest, err)
		} else if got.config.Database != want {
			t.Errorf("%s: database %q, want %q", rest, got.config.Database, want)
		}
	}
}
