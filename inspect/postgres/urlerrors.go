package postgres

import (
	"errors"
	"os"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

var errURL = errors.New("invalid URL; use postgres://USER@HOST:5432/DATABASE?sslmode=MODE, " +
	"with %XX for special characters in a password")

const sslkeyPassword = "sslkey is encrypted; set sslpassword or PGSSLPASSWORD to its password"

// configCauses has dlock's sentence for each setting that pgx rejects. pgx has no typed errors for these.
var configCauses = []struct{ inPgx, sentence string }{
	{`both "sslcert" and "sslkey"`, "a client certificate needs both sslcert and sslkey; add the missing one to the URL, or set PGSSLCERT and PGSSLKEY"},
	{"failed to decode sslkey", "sslkey must name a file with a private key in PEM format"},
	{"unable to find sslpassword", sslkeyPassword},
	{"unable to decrypt key", sslkeyPassword},
	{"unable to load cert", "sslcert and sslkey must name a certificate and its private key, in PEM format and not as encrypted PKCS #8"},
	{"unable to add CA", "sslrootcert must name a file with certificates in PEM format"},
	{"sslmode is invalid", "sslmode must be disable, allow, prefer, require, verify-ca or verify-full"},
	{"invalid sslcertmode", "sslcertmode must be disable, allow or require"},
	{"failed to read service", "the service was not found; check service or PGSERVICE against ~/.pg_service.conf or PGSERVICEFILE"},
	{"invalid port", "the port is invalid; use a number from 1 to 65535 in the URL or PGPORT"},
	{"invalid connect_timeout", "connect_timeout must be a whole number of seconds"},
	{"unknown target_session_attrs", "target_session_attrs must be any, read-write, read-only, primary, standby or prefer-standby"},
	{"unknown channel_binding", "channel_binding must be disable, prefer or require"},
	{"invalid require_auth", "require_auth must list methods such as password, md5, scram-sha-256 or none, either all with ! or all without"},
	{"_protocol_version", "min_protocol_version and max_protocol_version must specify a range within 3.0, 3.2 and latest"},
}

// configError replaces an error of pgx, which repeats the URL and its values, with one that names only the setting.
func configError(err error) error {
	file, ok := errors.AsType[*os.PathError](err)
	if ok {
		return errors.New("cannot read a file named in the URL: " + file.Err.Error())
	}
	rejected, ok := errors.AsType[*pgconn.ParseConfigError](err)
	if !ok {
		return errURL
	}
	withoutURL := *rejected
	withoutURL.ConnString = ""
	for _, cause := range configCauses {
		if strings.Contains(withoutURL.Error(), cause.inPgx) {
			return errors.New(cause.sentence)
		}
	}
	return errURL
}
