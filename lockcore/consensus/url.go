// Package consensus implements the etcd and ZooKeeper calls that the inspector needs to read
// locks and the demo to acquire them. It takes the options of package node and follows its rules:
// opening does no I/O, read-only mode is enforced where requests are sent, and errors contain no secret.
// Its Go API is for dlock itself, and may change in any release.
package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path"
	"strconv"
	"strings"
	"unicode"
)

// URL is an address of etcd or ZooKeeper, taken apart:
//
//	etcd://[user:password@]host[:port][,host…]       etcds:// for TLS
//	zk://[user:password@]host[:port][,host…][/path]  zks:// for TLS
type URL struct {
	Scheme string   // "etcd" or "zk"
	Addrs  []string // host:port of each member
	Root   string   // ZooKeeper: the path below which locks are, "/" at least
	TLS    bool

	Username, Password string
}

// Addr is the members and the path, without credentials.
func (u URL) Addr() string { return strings.Join(u.Addrs, ",") + strings.TrimSuffix(u.Root, "/") }

var defaultPorts = map[string]string{"etcd": "2379", "zk": "2181"}

// Parse reads a URL. The error never repeats the URL, which may hold a password.
func Parse(raw string) (URL, error) {
	var u URL
	scheme, rest, _ := strings.Cut(raw, "://")
	u.Scheme, u.TLS = strings.CutSuffix(strings.ToLower(scheme), "s")
	if u.Scheme == "zookeeper" {
		u.Scheme = "zk"
	}
	if defaultPorts[u.Scheme] == "" {
		return URL{}, errors.New("the URL must begin with etcd://, etcds://, zk:// or zks://")
	}

	if at := strings.LastIndexByte(rest, '@'); at >= 0 {
		user, password, _ := strings.Cut(rest[:at], ":")
		var badUser, badPassword error
		u.Username, badUser = url.PathUnescape(user)
		u.Password, badPassword = url.PathUnescape(password)
		if badUser != nil || badPassword != nil || strings.ContainsAny(rest[:at], "/?#") {
			return URL{}, errors.New("the URL's user and password cannot be parsed; " +
				"write % as %25, / as %2F, ? as %3F, # as %23 and @ as %40")
		}
		rest = rest[at+1:]
	}
	if strings.ContainsAny(rest, "?#") {
		return URL{}, fmt.Errorf("%s:// takes no parameters; remove everything after ? or #", u.Scheme)
	}

	hosts, root, _ := strings.Cut(rest, "/")
	for host := range strings.SplitSeq(hosts, ",") {
		addr, ok := address(host, defaultPorts[u.Scheme])
		if !ok {
			return URL{}, fmt.Errorf("the URL has an invalid host or port; use %s://host1:%s,host2:%[2]s",
				u.Scheme, defaultPorts[u.Scheme])
		}
		u.Addrs = append(u.Addrs, addr)
	}

	switch root, err := url.PathUnescape(root); {
	case err != nil || strings.ContainsFunc(root, unicode.IsControl):
		return URL{}, errors.New("the URL has an invalid path; write % as %25, and remove control characters")
	case u.Scheme == "zk":
		u.Root = path.Clean("/" + root)
	case root != "":
		return URL{}, errors.New("etcd:// takes no path; use etcd://host1,host2 and select keys with --match 'PREFIX*'")
	}
	return u, nil
}

func address(host, defaultPort string) (string, bool) {
	u, err := url.Parse("//" + host)
	if err != nil || u.Hostname() == "" {
		return "", false
	}
	port := cmp.Or(u.Port(), defaultPort)
	n, err := strconv.ParseUint(port, 10, 16)
	return net.JoinHostPort(u.Hostname(), port), err == nil && n > 0
}
