package mysql

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"dlock/inspect/access"
	"dlock/inspect/internal/sqlstore"
)

const defaultTimeout = 2 * time.Second

// The errors about a URL repeat no part of it, since any part of a mistyped URL may be a piece of a password.
var (
	errURL = errors.New("invalid URL; use mysql://USER@HOST:3306/DATABASE, " +
		"with %XX for special characters in a password")
	errPort         = errors.New("the port is invalid; use a number from 1 to 65535, as in mysql://HOST:3306")
	errSeveralHosts = errors.New("the URL lists several hosts, but each MySQL server has its own locks; " +
		"name only the server that the application writes to")
	errTLSParameter = errors.New("the URL has a TLS parameter that dlock does not support; " +
		"use ssl-mode=DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY, " +
		"and --cacert, --cert and --key for files")
	errTLSConflict = errors.New("the URL's TLS parameter contradicts dlock's TLS options; remove one of them")
)

// target is a parsed URL with its options.
type target struct {
	access.Options
	config *driver.Config
	login  sqlstore.Login
}

func parse(raw string, o access.Options) (target, error) {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.DialTimeout = cmp.Or(o.DialTimeout, 2*o.Timeout)
	if err := sqlstore.CheckParameters(raw); err != nil {
		return target{}, err
	}

	base, rawQuery, _ := strings.Cut(raw, "?")
	_, rest, _ := strings.Cut(base, "://")
	authority, path, _ := strings.Cut(rest, "/")
	firstName, _, _ := strings.Cut(rawQuery, "=")
	// A misplaced @ ends a password, of which a part would be shown as the address.
	if strings.Contains(path+firstName, "@") || strings.Count(authority, "@") > 1 || strings.Contains(raw, "#") {
		return target{}, errURL
	}
	hosts := authority[strings.IndexByte(authority, '@')+1:]
	if strings.Contains(hosts, ",") {
		return target{}, errSeveralHosts
	}
	if strings.Contains(hosts, "(") {
		return target{}, errURL
	}
	if _, port, err := net.SplitHostPort(hosts); err == nil && !isPortOrEmpty(port) {
		return target{}, errPort
	}

	u, err := url.Parse("mysql://" + rest)
	if err != nil || !isPortOrEmpty(u.Port()) {
		return target{}, errURL
	}
	params, err := readParameters(rawQuery)
	if err != nil {
		return target{}, err
	}
	port := cmp.Or(u.Port(), "3306")

	c := driver.NewConfig()
	c.Net = "tcp"
	c.Addr = net.JoinHostPort(cmp.Or(u.Hostname(), "127.0.0.1"), port)
	c.DBName = strings.Trim(u.Path, "/")
	socket := cmp.Or(params["socket"], params["unixsocket"])
	if socket != "" {
		c.Net = "unix"
		c.Addr = socket
	}

	c.User = cmp.Or(u.User.Username(), params["user"], o.User, localUser())
	password, _ := u.User.Password()
	c.Passwd = cmp.Or(password, params["password"])
	if c.Passwd != "" {
		o.Password = nil
		o.Refused = nil
	}

	c.ConnectionAttributes = "program_name:dlock"
	c.Logger = &driver.NopLogger{}
	t := target{Options: o, config: c}
	return t, t.configureTLS(params, cmp.Or(u.Hostname(), "127.0.0.1"))
}

func isPortOrEmpty(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil || text == ""
}

// localUser is the default of the mysql client too.
func localUser() string {
	u, err := user.Current()
	if err != nil {
		return ""
	}
	return u.Username
}

// readParameters returns a URL's parameters by names in lower case and without - and _, since each
// driver spells them differently. None is sent to the server: those that dlock does not read tune an
// application's driver.
func readParameters(rawQuery string) (map[string]string, error) {
	query, err := url.ParseQuery(rawQuery)
	if err != nil {
		return nil, errURL
	}
	params := make(map[string]string)
	for name := range query {
		params[strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(name))] = query.Get(name)
	}
	return params, nil
}

// tlsMode is MySQL's ssl-mode. Each mode protects more than the one before.
type tlsMode int

const (
	unspecified tlsMode = iota
	disabled
	preferred
	required
	verifyCA
	verifyIdentity
)

// tlsParameters has the spellings of the mysql client, the JDBC drivers of MySQL and MariaDB, Go's driver and Prisma.
func tlsParameters() map[string]map[string]tlsMode {
	return map[string]map[string]tlsMode{
		"sslmode": {
			"disabled":        disabled,
			"preferred":       preferred,
			"required":        required,
			"verify_ca":       verifyCA,
			"verify_identity": verifyIdentity,
			"disable":         disabled,
			"trust":           required,
			"verify-ca":       verifyCA,
			"verify-full":     verifyIdentity,
		},
		"tls":                     {"false": disabled, "preferred": preferred, "skip-verify": required, "true": verifyIdentity},
		"sslaccept":               {"accept_invalid_certs": required, "strict": verifyIdentity},
		"usessl":                  {"false": disabled, "true": required},
		"requiressl":              {"false": unspecified, "true": required},
		"verifyservercertificate": {"false": unspecified, "true": verifyCA},
	}
}

// readTLSMode rejects a parameter that may ask for a protection that dlock would not give.
func readTLSMode(params map[string]string) (tlsMode, error) {
	strictest := unspecified
	for name, value := range params {
		mode, known := tlsParameters()[name][strings.ToLower(value)]
		isAboutTLS := slices.ContainsFunc([]string{"ssl", "tls", "cert", "store"}, func(part string) bool {
			return strings.Contains(name, part)
		})
		if isAboutTLS && !known {
			return 0, errTLSParameter
		}
		strictest = max(strictest, mode)
	}
	return strictest, nil
}

func (t *target) configureTLS(params map[string]string, host string) error {
	mode, err := readTLSMode(params)
	if err != nil {
		return err
	}
	if t.TLS != nil {
		verifiesLess := mode >= verifyCA && t.TLS.InsecureSkipVerify
		if mode == disabled || verifiesLess {
			return errTLSConflict
		}
	}

	c := t.config
	switch {
	case t.TLS != nil:
		c.TLS = t.TLS.Clone()
	case mode != disabled:
		// Like the mysql client, dlock verifies nothing below VERIFY_CA.
		c.TLS = &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: mode < verifyCA}
		c.AllowFallbackToPlaintext = mode < required
	}

	// Tokens of cloud IAM and passwords for LDAP are sent as they are, so only to a server that has proved who it is.
	isVerified := c.TLS != nil && !c.TLS.InsecureSkipVerify
	c.AllowCleartextPasswords = isVerified || params["allowcleartextpasswords"] == "true"
	if c.TLS == nil {
		return nil
	}
	c.TLS.ServerName = cmp.Or(c.TLS.ServerName, host)
	if mode == verifyCA {
		skipHostName(c.TLS)
	}
	return nil
}

// skipHostName verifies only the chain. The certificates that MySQL generates for itself name no host.
func skipHostName(c *tls.Config) {
	c.InsecureSkipVerify = true
	c.VerifyConnection = func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: c.RootCAs, Intermediates: x509.NewCertPool()}
		for _, intermediate := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(intermediate)
		}
		if _, err := state.PeerCertificates[0].Verify(options); err != nil {
			return &tls.CertificateVerificationError{Err: err}
		}
		return nil
	}
}

// addr names the server and the database, without credentials.
func (t *target) addr() string { return strings.TrimSuffix(t.config.Addr+"/"+t.config.DBName, "/") }
