package postgres

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"
)

// clientParams are the parameters of libpq that pgx does not know and would send to the server
// as settings, each with its variable. Those that applyParams does not read change nothing
// for dlock, which has its own name, encoding, timeouts and choice among the hosts.
var clientParams = map[string]string{
	"hostaddr": "PGHOSTADDR", "load_balance_hosts": "", "fallback_application_name": "", "client_encoding": "",
	"keepalives": "", "keepalives_idle": "", "keepalives_interval": "", "keepalives_count": "", "tcp_user_timeout": "",
	"gssencmode": "PGGSSENCMODE", "gsslib": "", "gssdelegation": "",
	"requirepeer": "PGREQUIREPEER", "requiressl": "PGREQUIRESSL",
	"sslcompression": "", "sslcrl": "PGSSLCRL", "sslcrldir": "PGSSLCRLDIR",
	"ssl_min_protocol_version": "PGSSLMINPROTOCOLVERSION", "ssl_max_protocol_version": "PGSSLMAXPROTOCOLVERSION",
	// Those of Prisma, Rails and Symfony.
	"schema": "", "connection_limit": "", "pool_timeout": "", "socket_timeout": "",
	"pgbouncer": "", "statement_cache_size": "",
	"pool": "", "encoding": "", "prepared_statements": "", "serverVersion": "", "charset": "",
}

// takeClientParams removes the clientParams from the settings and returns their values.
func takeClientParams(settings map[string]string) map[string]string {
	params := make(map[string]string)
	for name, variable := range clientParams {
		value, given := settings[name]
		if !given && variable != "" {
			value = os.Getenv(variable)
		}
		params[name] = value
		delete(settings, name)
	}
	return params
}

// applyParams honours the parameters, and rejects one that asks for a protection that dlock cannot give.
func (t *target) applyParams(params map[string]string) error {
	switch params["gssencmode"] {
	case "", "disable", "prefer":
	case "require":
		return errors.New("gssencmode=require is not supported: dlock has no GSSAPI encryption; " +
			"use gssencmode=disable with sslmode=verify-full")
	default:
		return errors.New("gssencmode must be disable or prefer")
	}

	least, most, err := tlsVersions(params)
	if err != nil {
		return err
	}
	for _, try := range attempts(t.config) {
		switch c, socket := try.TLSConfig, isSocket(try.Host); {
		case socket && params["requirepeer"] != "":
			return errors.New("requirepeer is not supported: dlock does not check the server's OS user; " +
				"remove it, or connect over TCP with sslmode=verify-full")
		case c == nil && !socket && strings.HasPrefix(params["requiressl"], "1"):
			return errors.New("requiressl is obsolete, and sslmode permits a connection without TLS; " +
				"use sslmode=require")
		case c != nil:
			c.MinVersion = cmp.Or(least, c.MinVersion)
			c.MaxVersion = cmp.Or(most, c.MaxVersion)
			checkRevocation(c, params["sslcrl"], params["sslcrldir"])
		}
	}

	dialer, err := keepaliveDialer(params)
	if err != nil {
		return err
	}
	t.config.DialFunc = dialer.DialContext
	return nil
}

// tlsVersions returns 0 for a limit that is not given.
func tlsVersions(params map[string]string) (least, most uint16, err error) {
	versions := map[string]uint16{
		"":        0,
		"tlsv1":   tls.VersionTLS10,
		"tlsv1.1": tls.VersionTLS11,
		"tlsv1.2": tls.VersionTLS12,
		"tlsv1.3": tls.VersionTLS13,
	}
	least, leastKnown := versions[strings.ToLower(params["ssl_min_protocol_version"])]
	most, mostKnown := versions[strings.ToLower(params["ssl_max_protocol_version"])]
	isEmptyRange := most != 0 && most < cmp.Or(least, tls.VersionTLS12)
	if !leastKnown || !mostKnown || isEmptyRange {
		return 0, 0, errors.New("ssl_min_protocol_version and ssl_max_protocol_version " +
			"must specify a range within TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3")
	}
	return least, most, nil
}

func keepaliveDialer(params map[string]string) (*net.Dialer, error) {
	var on, idle, interval, count int
	settings := map[string]*int{
		"keepalives":          &on,
		"keepalives_idle":     &idle,
		"keepalives_interval": &interval,
		"keepalives_count":    &count,
	}
	for name, to := range settings {
		var err error
		if *to, err = strconv.Atoi(cmp.Or(strings.TrimSpace(params[name]), "0")); err != nil {
			return nil, fmt.Errorf("%s must be an integer", name)
		}
	}

	if on == 0 && params["keepalives"] != "" {
		return &net.Dialer{KeepAlive: -1}, nil
	}
	return &net.Dialer{KeepAliveConfig: net.KeepAliveConfig{
		Enable:   true,
		Idle:     time.Duration(idle) * time.Second,
		Interval: time.Duration(interval) * time.Second,
		Count:    count,
	}}, nil
}
