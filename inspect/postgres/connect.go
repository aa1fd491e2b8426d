package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"dlock/inspect/access"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/sqlstore"
	"dlock/lockcore/oneline"
)

const (
	defaultTimeout = 2 * time.Second
	ownName        = "dlock" // the default application_name
)

// target is a parsed URL with its options: the hosts to try, and how to log in to each.
type target struct {
	access.Options
	config *pgx.ConnConfig
	hosts  []host
	addr   string
	login  sqlstore.Login
}

func parse(raw string, o access.Options) (target, error) {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	o.DialTimeout = cmp.Or(o.DialTimeout, 2*o.Timeout)
	if err := sqlstore.CheckParameters(raw); err != nil {
		return target{}, err
	}

	raw = withSSLMode(withoutDriver(raw))
	base, rawQuery, _ := strings.Cut(raw, "?")
	_, rest, _ := strings.Cut(base, "://")
	authority, path, _ := strings.Cut(rest, "/")
	query, err := url.ParseQuery(rawQuery)
	firstName, _, _ := strings.Cut(rawQuery, "=")
	// A misplaced @ ends a password, of which a part would be shown as the address.
	if err != nil || strings.Contains(path+firstName, "@") || strings.Count(authority, "@") > 1 {
		return target{}, errURL
	}

	user, _, hasPassword := strings.Cut(authority[:max(0, strings.IndexByte(authority, '@'))], ":")
	if hasPassword || query.Has("password") {
		o.Password = nil
	}
	if user == "" && !query.Has("user") && o.User != "" {
		// In the URL, so that .pgpass is searched for this user.
		raw = withParam(raw, "user", o.User)
	}
	if o.TLS != nil && slices.ContainsFunc([]string{"sslmode", "sslrootcert", "sslcert"}, query.Has) {
		return target{}, errors.New("TLS is configured in both the URL and dlock's options; " +
			"remove either the URL's ssl parameters or the options")
	}

	config, raw, err := parseWithHost(raw, authority, query)
	if err != nil {
		return target{}, configError(err)
	}

	config.DefaultQueryExecMode = pgx.QueryExecModeExec // prepares nothing, which a pooler would lose
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], ownName)
	params := takeClientParams(config.RuntimeParams)
	// With this encoding the server converts nothing, and so rejects no name from another database.
	config.RuntimeParams["client_encoding"] = "SQL_ASCII"

	t := target{Options: o, config: config}
	if err := t.route(raw, params["hostaddr"]); err != nil {
		return target{}, err
	}
	return t, t.applyParams(params)
}

// parseWithHost uses hostaddr as the host if none is named, since pgx would take the local socket.
// It also returns the URL that it has parsed.
func parseWithHost(raw, authority string, query url.Values) (*pgx.ConnConfig, string, error) {
	config, err := pgx.ParseConfig(raw)
	addrs := cmp.Or(query.Get("hostaddr"), os.Getenv("PGHOSTADDR"))
	if err == nil {
		addrs = cmp.Or(config.RuntimeParams["hostaddr"], addrs)
	}

	replacesSocket := err == nil && isSocket(config.Host) && !strings.HasPrefix(addrs, ",")
	if addrs != "" && (!namesHost(authority, query) || replacesSocket) {
		raw = withParam(raw, "host", addrs)
		config, err = pgx.ParseConfig(raw)
	}
	return config, raw, err
}

// namesHost reports whether the URL or the environment names a host or a service.
func namesHost(authority string, query url.Values) bool {
	hostAndPort := authority[strings.IndexByte(authority, '@')+1:]
	if hostAndPort != "" && !strings.HasPrefix(hostAndPort, ":") {
		return true
	}
	return query.Has("host") || query.Has("service") || os.Getenv("PGHOST")+os.Getenv("PGSERVICE") != ""
}

// withoutDriver turns SQLAlchemy's postgresql+DRIVER:// into a scheme that pgx accepts.
func withoutDriver(raw string) string {
	scheme, rest, isURL := strings.Cut(raw, "://")
	if isURL && strings.Contains(scheme, "+") {
		return "postgres://" + rest
	}
	return raw
}

// withSSLMode renames asyncpg's parameter ssl, unless the URL has sslmode too.
func withSSLMode(raw string) string {
	if strings.Contains(raw, "sslmode=") {
		return raw
	}
	ssl := regexp.MustCompile(`(\?(?:.*&)?ssl)(=(?:disable|allow|prefer|require|verify-))`)
	return ssl.ReplaceAllString(raw, "${1}mode$2")
}

// withParam sets a parameter of a URL, whatever the URL says elsewhere.
func withParam(raw, key, value string) string {
	base, query, _ := strings.Cut(raw, "?")
	escaped := strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
	return base + "?" + strings.TrimPrefix(strings.TrimSuffix(query, "&")+"&"+key+"="+escaped, "&")
}

func isSocket(host string) bool {
	network, _ := pgconn.NetworkAddress(host, 0)
	return network == "unix"
}

type host struct {
	// from and to bound its attempts, with and without TLS, in [attempts].
	from, to int
	password string
}

// attempts lists what pgx would try, in order.
func attempts(c *pgx.ConnConfig) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
}

func setAttempts(c *pgx.ConnConfig, all []*pgconn.FallbackConfig) {
	c.Host = all[0].Host
	c.Port = all[0].Port
	c.TLSConfig = all[0].TLSConfig
	c.Fallbacks = all[1:]
}

func attemptsByHost(c *pgx.ConnConfig) (byHost [][]*pgconn.FallbackConfig) {
	for rest := attempts(c); len(rest) > 0; {
		n := 1
		if len(rest) > 1 && rest[0].Host == rest[1].Host && (rest[0].TLSConfig == nil) != (rest[1].TLSConfig == nil) {
			n = 2 // sslmode is prefer or allow
		}
		byHost = append(byHost, rest[:n])
		rest = rest[n:]
	}
	return byHost
}

// route applies the options to each host, and names the hosts.
func (t *target) route(raw, hostaddr string) error {
	c := t.config
	byHost := attemptsByHost(c)

	numeric := make([]string, len(byHost))
	if hostaddr != "" {
		numeric = strings.Split(hostaddr, ",")
	}
	isInvalid := func(addr string) bool {
		_, err := netip.ParseAddr(addr)
		return addr != "" && err != nil
	}
	if len(numeric) != len(byHost) || slices.ContainsFunc(numeric, isInvalid) {
		return errors.New("hostaddr must have one numeric address for each host")
	}

	var addrs []string
	var all []*pgconn.FallbackConfig
	for i, tries := range byHost {
		name := tries[0].Host
		port := strconv.Itoa(int(tries[0].Port))
		if t.TLS != nil {
			tries = tries[:1] // none in plain text
			tries[0].TLSConfig = t.TLS.Clone()
			tries[0].TLSConfig.ServerName = cmp.Or(t.TLS.ServerName, name)
		}
		for _, try := range tries {
			try.Host = cmp.Or(numeric[i], name)
		}
		if addr := net.JoinHostPort(tries[0].Host, port); !slices.Contains(addrs, addr) {
			addrs = append(addrs, addr)
		}

		// pgx searches .pgpass for the first host only, and not under the default database.
		oneHost := withParam(withParam(raw, "host", name), "port", port)
		alone, err := pgconn.ParseConfig(withParam(oneHost, "dbname", cmp.Or(c.Database, c.User)))
		if err != nil {
			return errURL
		}
		t.hosts = append(t.hosts, host{len(all), len(all) + len(tries), alone.Password})
		all = append(all, tries...)
	}

	setAttempts(c, all)
	t.addr = strings.TrimSuffix(strings.Join(addrs, ",")+"/"+c.Database, "/")
	if len(addrs) > 1 && c.ValidateConnect == nil {
		c.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsPrimary // a standby has none of the locks
	}
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, t.DialTimeout)
	t.DialTimeout = c.ConnectTimeout * time.Duration(len(t.hosts))
	if t.Dial != nil {
		c.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	}
	return nil
}

func (t *target) connect(ctx context.Context) (conn *pgx.Conn, err error) {
	config := t.config.Copy()
	password := ""
	if t.Password != nil {
		if password, err = t.Password(ctx); err != nil {
			return nil, &evidence.Failure{Cause: evidence.Denied, Text: "no password: " + err.Error()}
		}
	}

	ctx, cancel := context.WithTimeout(ctx, t.DialTimeout)
	defer cancel()
	if t.Dial != nil {
		// A tunnel ignores deadlines before its first byte, so only closing it ends the wait.
		abandoned, abandon := context.WithCancel(context.Background())
		defer context.AfterFunc(ctx, abandon)()
		config.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			c, err := t.Dial(ctx, network, addr)
			if err == nil {
				context.AfterFunc(abandoned, func() { _ = c.Close() })
			}
			return c, err
		}
	}

	if err = t.login.Check(password); err == nil {
		conn, err = t.connectAny(ctx, config, password)
		if isRejectedPassword(err) {
			t.login.Reject(password, err)
		}
	}
	if err != nil && t.Refused != nil && failure(err).Cause == evidence.Denied {
		t.Refused()
	}
	return conn, err
}

// isRejectedPassword includes LDAP, PAM and PgBouncer, whose error codes have other causes too.
func isRejectedPassword(err error) bool {
	e, isReply := errors.AsType[*pgconn.PgError](err)
	if !isReply {
		return false
	}
	return e.Code == "28P01" || e.Routine == "auth_failed" || strings.Contains(e.Message, "authentication failed")
}

var errNotPreferred = errors.New("the server is not a standby")

// connectAny tries the hosts in order, each with its own password unless one is given.
func (t *target) connectAny(ctx context.Context, config *pgx.ConnConfig, password string) (*pgx.Conn, error) {
	all := attempts(config)
	validate := config.ValidateConnect
	dial := config.DialFunc
	try := func(h host) (*pgx.Conn, error) {
		setAttempts(config, all[h.from:h.to])
		config.Password = cmp.Or(password, h.password)
		if t.Dial != nil {
			dialer := &reusingDialer{dial: dial}
			defer dialer.close()
			config.DialFunc = dialer.dialContext
		}
		return pgx.ConnectConfig(ctx, config)
	}

	if validate != nil && len(t.hosts) > 1 {
		// With prefer-standby, pgx would settle for a primary before the other hosts were tried.
		config.ValidateConnect = func(ctx context.Context, c *pgconn.PgConn) error {
			err := validate(ctx, c)
			if _, ok := errors.AsType[*pgconn.NotPreferredError](err); ok {
				return errNotPreferred
			}
			return err
		}
	}

	var failures []error
	var second *host
	for _, h := range t.hosts {
		conn, err := try(h)
		e, isReply := errors.AsType[*pgconn.PgError](err)
		isDenied := isReply && slices.Contains([]string{"28P01", "3D000", "42501"}, e.Code)
		if err == nil || isDenied {
			return conn, err // a rejected password is not sent to further hosts
		}
		failures = append(failures, err)
		if second == nil && errors.Is(err, errNotPreferred) {
			second = &h
		}
	}

	if second != nil {
		config.ValidateConnect = nil
		return try(*second)
	}
	return nil, oneline.Join(failures...)
}

// failure classifies an error of pgx, and shortens it to one line.
func failure(err error) *evidence.Failure {
	if f, ok := errors.AsType[*evidence.Failure](err); ok {
		return f
	}
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return serverFailure(e)
	}

	if pgconn.Timeout(err) || errors.Is(err, context.DeadlineExceeded) {
		return &evidence.Failure{Cause: evidence.TimedOut, Text: "timed out"}
	}
	if e, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return &evidence.Failure{Text: "TLS: " + e.Err.Error() + "; see --cacert and --sni"}
	}
	// pgx checks the name itself only for verify-ca with the system's authorities, which sign for any host.
	mismatch, isMismatch := errors.AsType[x509.HostnameError](err)
	if isMismatch {
		return &evidence.Failure{Text: "TLS: " + mismatch.Error() +
			"; sslmode=verify-ca accepts another host name only with sslrootcert=FILE"}
	}
	if e, ok := errors.AsType[*net.OpError](err); ok {
		return &evidence.Failure{Text: e.Err.Error()}
	}
	if e, ok := errors.AsType[*pgconn.ConnectError](err); ok {
		err = e.Unwrap()
	}
	// There is a line for each attempt. With sslmode=prefer a server may refuse TLS, and the next
	// attempt has the cause.
	first, later, _ := strings.Cut(err.Error(), "\n")
	if later != "" && strings.HasSuffix(first, "server refused TLS connection") {
		first, _, _ = strings.Cut(later, "\n")
	}
	return &evidence.Failure{Text: first}
}

func serverFailure(e *pgconn.PgError) *evidence.Failure {
	f := &evidence.Failure{Cause: evidence.OtherCause, Text: e.Message}
	switch e.Code {
	case "28P01":
		f.Cause = evidence.Denied
		f.RejectsLogin = true
		f.Text = e.Message + "; set DLOCK_PASSWORD, or add --askpass"
	case "28000", "42501", "3D000": // no such user, not permitted, no such database
		f.Cause = evidence.Denied
	case "53300", "57P03": // too many connections, starting or stopping
		f.Cause = evidence.NotServing
	case "57P01", "57P02", "57014": // stopped halfway, so a release may have been carried out
		f.Cause = evidence.Unreachable
	}
	return f
}
