package node

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// target is what a URL says.
type target struct {
	topology           Topology
	network            string // "tcp" or "unix", for Single
	addrs              []string
	master             string // for Sentinel
	username, password string
	db                 int // -1: the URL names none
	tls                *tls.Config
	insecure           bool           // the certificate is not checked
	source             PasswordSource // takes the place of password; nil for none
}

// display is how the target is shown; it holds no secret.
func (t target) display() string {
	addr := strings.Join(t.addrs, ",")
	if t.topology == Sentinel {
		return t.master + "@" + addr
	}
	return addr
}

const (
	hint         = "in a user name or password, spaces, non-ASCII characters and \" # % / : < > ? @ [ \\ ] ^ ` { | } must be percent-encoded"
	redisPort    = "6379"
	sentinelPort = "26379"
)

var errSeveralHosts = errors.New("the URL lists several hosts; pass --node once per independent server, or use redis+cluster:// or redis+sentinel://")

var errNoScheme = errors.New("the URL must start with redis://, rediss://, unix://, redis+sentinel:// or redis+cluster://")

// errPort does not repeat the port, which is the password in a URL that lacks its @host.
var errPort = errors.New("the port is invalid; use a number from 1 to 65535, as in redis://host:6379")

// parse reads a node URL. Its errors contain no part of the URL but database numbers, since
// every other part of a mistyped URL may be a piece of a password.
func parse(rawURL string) (target, error) {
	rawURL, err := withScheme(rawURL)
	if err != nil {
		return target{}, err
	}
	rawURL, hosts := splitHosts(rawURL)
	if strings.Contains(strings.Join(hosts, ""), ";") {
		return target{}, errors.New("the URL has a semicolon in its host; start each node with redis://, and put commas between the hosts of one URL")
	}
	if slices.ContainsFunc(hosts, hasInvalidPort) && !mayCutPassword(rawURL) {
		return target{}, errPort
	}
	u, err := url.Parse(rawURL)
	if err != nil {
		return target{}, errors.New("the URL is invalid; the format is redis://[user:password@]host[:port][/db], and " + hint)
	}
	kind, encrypted, err := readScheme(u.Scheme)
	if err != nil {
		return target{}, err
	}
	if u.Fragment != "" && (kind != "sentinel" || strings.Contains(u.Fragment, "@")) {
		return target{}, errors.New("the URL contains a '#'; " + hint)
	}
	t := target{topology: Single, db: -1}
	if u.User != nil {
		t.username = u.User.Username()
		t.password, _ = u.User.Password()
	}
	params, err := readParameters(u.RawQuery, encrypted)
	if err != nil {
		return target{}, err
	}
	if params.master != "" && kind != "sentinel" {
		return target{}, errors.New("the URL has a master name but no sentinels; use redis+sentinel://h1,h2,h3/mymaster/0")
	}
	if params.encrypted && kind != "unix" {
		t.tls, t.insecure = &tls.Config{MinVersion: tls.VersionTLS12}, params.insecure
	}
	var pathDB string
	path := strings.Trim(u.Path, "/")

	switch kind {
	case "":
		switch {
		case len(hosts) > 1 && slices.Contains(hosts, ""):
			return target{}, errNoHost
		case len(hosts) > 1:
			return target{}, errSeveralHosts
		}
		t.network = "tcp"
		if t.addrs, err = addresses(hosts, redisPort); err != nil {
			return target{}, err
		}
		pathDB = path
	case "unix":
		if u.Host != "" || u.Path == "" {
			return target{}, errors.New("a unix URL needs an absolute path: unix:///run/redis.sock")
		}
		t.network, t.addrs = "unix", []string{u.Path}
	case "sentinel":
		t.topology = Sentinel
		if t.addrs, err = addresses(hosts, sentinelPort); err != nil {
			return target{}, err
		}
		master, rest, _ := strings.Cut(path, "/")
		// Lettuce has the database in the path, and the master behind it.
		named := cmp.Or(params.master, u.Fragment)
		if strings.Trim(path, "0123456789") == "" && (named != "" || strings.Contains(u.Scheme, "-")) {
			master, rest = named, path
		}
		if cmp.Or(params.master, master) != master || cmp.Or(u.Fragment, master) != master {
			return target{}, errors.New("the URL has two master names; use redis+sentinel://h1,h2,h3/mymaster/0")
		}
		if master == "" {
			return target{}, errors.New("a sentinel URL needs the master name: redis+sentinel://h1,h2,h3/mymaster/0")
		}
		t.master, pathDB = master, rest
	case "cluster":
		t.topology = Cluster
		if t.addrs, err = addresses(hosts, redisPort); err != nil {
			return target{}, err
		}
		pathDB = path
	}
	if t.db, err = oneDatabase(append([]string{pathDB}, params.databases...)); err != nil {
		return target{}, err
	}
	return t, nil
}

// oneDatabase returns the database on which the path and the parameters of a URL agree, or -1 if all are empty.
func oneDatabase(given []string) (int, error) {
	db := -1
	for _, text := range given {
		switch n, err := strconv.Atoi(text); {
		case text == "":
		case err != nil || n < 0:
			return 0, errors.New("the database in the URL is not a number; use redis://host:port/0, and " + hint)
		case db >= 0 && n != db:
			return 0, fmt.Errorf("the URL specifies two databases, %d and %d; remove one", db, n)
		default:
			db = n
		}
	}
	return db, nil
}

// splitHosts takes the hosts out of a URL, since url.Parse knows only one. The
// URL that is left has one in their place.
func splitHosts(rawURL string) (string, []string) {
	scheme, rest, found := strings.Cut(rawURL, "://")
	if !found {
		return rawURL, nil
	}
	end := strings.IndexAny(rest, "/?#")
	if end < 0 {
		end = len(rest)
	}
	authority := rest[:end]
	at := strings.LastIndexByte(authority, '@') + 1
	hosts := strings.Split(authority[at:], ",")
	if scheme == "unix" {
		return rawURL, hosts
	}
	for i := range hosts {
		hosts[i] = strings.TrimSpace(hosts[i])
	}
	first := hosts[0]
	return scheme + "://" + authority[:at] + first + rest[end:], hosts
}

func isPort(text string) bool {
	n, err := strconv.ParseUint(text, 10, 16)
	return err == nil && n > 0
}

func hasInvalidPort(host string) bool {
	_, port, err := net.SplitHostPort(host)
	return err == nil && port != "" && !isPort(port)
}

// mayCutPassword reports whether an @ follows a /, ? or #. What seems to be host:port may then be a user and the start
// of a password.
func mayCutPassword(rawURL string) bool {
	_, rest, _ := strings.Cut(rawURL, "://")
	end := strings.IndexAny(rest, "/?#")
	return end >= 0 && strings.Contains(rest[end:], "@")
}

var errNoHost = errors.New("the URL has a comma without a host; add the host, or remove the comma")

// addresses completes hosts with a port. No host means this machine only in a URL that
// names no other: a password must not go here because a variable was empty.
func addresses(hosts []string, port string) ([]string, error) {
	if len(hosts) > 1 {
		hosts = slices.DeleteFunc(hosts, func(h string) bool { return h == "" })
		if len(hosts) == 0 || slices.ContainsFunc(hosts, func(h string) bool { return (h[0] == ':') != (hosts[0][0] == ':') }) {
			return nil, errNoHost
		}
	}
	var out []string
	for _, h := range hosts {
		u, err := url.Parse("redis://" + h)
		if err != nil || u.User != nil {
			return nil, errors.New("the URL has an invalid host; " + hint)
		}
		host, p := u.Hostname(), u.Port()
		if host == "" {
			host = "127.0.0.1"
		}
		if p == "" {
			p = port
		}
		if !isPort(p) {
			return nil, errors.New("the URL has a port that is not between 1 and 65535; " + hint)
		}
		out = append(out, net.JoinHostPort(host, p))
	}
	return out, nil
}

// URL is what a node's URL says, without its secrets.
type URL struct {
	Topology Topology
	// Addrs are of the form host:port, or the path of a socket.
	Addrs []string
	// Insecure says that with TLS the certificate is not to be checked.
	TLS, Insecure bool
	HasPassword   bool
	// User is "" and DB is -1 if the URL names none.
	User string
	DB   int
}

// ParseURL reads a node's URL. The error is that of [Open].
func ParseURL(rawURL string) (URL, error) {
	t, err := parse(rawURL)
	return URL{Topology: t.topology, Addrs: t.addrs, TLS: t.tls != nil, Insecure: t.insecure, HasPassword: t.password != "", User: t.username, DB: t.db}, err
}

// scheme is the target's scheme as dlock writes it.
func (t target) scheme() string {
	scheme := "redis"
	switch {
	case t.network == "unix":
		return "unix"
	case t.tls != nil:
		scheme = "rediss"
	}
	if t.topology != Single {
		scheme += "+" + string(t.topology)
	}
	return scheme
}

// Mask returns a node's URL as it may be shown: complete, and with [hidden] in
// place of its password. The error is that of [Open].
func Mask(rawURL string) (string, error) {
	t, err := parse(rawURL)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	b.WriteString(t.scheme() + "://")
	switch {
	case t.password != "":
		b.WriteString(t.username + ":[hidden]@")
	case t.username != "":
		// It may be a password that lost its colon.
		b.WriteString("[hidden]@")
	}
	b.WriteString(strings.Join(t.addrs, ","))
	if t.topology == Sentinel {
		b.WriteString("/" + t.master)
	}
	switch {
	case t.db < 0:
	case t.network == "unix":
		b.WriteString("?db=" + strconv.Itoa(t.db))
	default:
		b.WriteString("/" + strconv.Itoa(t.db))
	}
	if t.insecure {
		b.WriteString("?ssl_cert_reqs=none")
	}
	return b.String(), nil
}
