package node

import (
	"errors"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file reads URLs as other tools write them.

// unquote removes spaces and quotes around a text, since docker --env-file keeps both.
func unquote(s string) string {
	s = strings.TrimSpace(s)
	startsWithQuote := len(s) >= 2 && (s[0] == '"' || s[0] == '\'')
	if startsWithQuote && strings.IndexByte(s[1:], s[0]) == len(s)-2 {
		return strings.TrimSpace(s[1 : len(s)-1])
	}
	return s
}

var (
	hostAndPort = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([\w.-]+|\[[0-9A-Fa-f:.]+\]):\d+(/\d+)?$`)
	})
	// nextURL matches the separator before another URL, and that URL's scheme. A password never contains "://".
	nextURL = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(\s*[,;]\s*|\s+)["']?[A-Za-z+-]+://`) })
	schemes = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:redis|valkey)(s?)(?:[+-](cluster|sentinel|socket|unix))?$`)
	})
)

// Split splits a list of URLs at the commas, semicolons or spaces between them, and removes quotes. A URL with several
// hosts, such as redis+cluster://a,b, stays in one piece.
func Split(list string) []string {
	list = unquote(list)
	words := strings.Fields(list)
	isNoAddress := func(word string) bool { return !hostAndPort().MatchString(unquote(word)) }
	if !slices.ContainsFunc(words, isNoAddress) {
		return words
	}

	var urls []string
	from := 0
	for _, at := range nextURL().FindAllStringSubmatchIndex(list, -1) {
		urls = append(urls, splitAfterURL(list[from:at[2]])...)
		from = at[3]
	}
	return append(urls, splitAfterURL(list[from:])...)
}

// splitAfterURL splits a text such as "redis://a:6379 b:6379" at its spaces. It returns the text in one piece if a
// space may belong to the URL's password, query, socket path or list of hosts.
func splitAfterURL(text string) []string {
	text = unquote(text)
	words := strings.Fields(strings.ReplaceAll(text, " ;", ";"))
	if len(words) <= 1 {
		return []string{text}
	}

	inHostsOrQuery := strings.ContainsAny(words[0], ",?")
	hasSocketPath := strings.Contains(text, ":///")
	urlContinues := strings.ContainsAny(text[len(words[0]):], "@,")
	if inHostsOrQuery || hasSocketPath || urlContinues {
		return []string{text}
	}
	for i, word := range words[:len(words)-1] {
		words[i] = strings.TrimSuffix(word, ";")
	}
	return words
}

// withScheme returns a URL without surrounding spaces and quotes. It turns a bare host:port into a redis:// URL.
func withScheme(raw string) (string, error) {
	raw = unquote(raw)
	entries := strings.Split(strings.ReplaceAll(raw, ";", ","), ",")
	isEmpty := func(entry string) bool { return strings.TrimSpace(entry) == "" }
	switch {
	case strings.HasPrefix(raw, "sentinel://"):
		return "", errors.New("list all sentinels in one URL, with the master name: " +
			"redis+sentinel://h1,h2,h3/mymaster/0")
	case strings.Count(raw, "://") > 1:
		return "", errors.New("expected one URL but got several; pass --node once per independent server")
	case strings.Contains(raw, "://"):
		return raw, nil
	case hostAndPort().MatchString(raw):
		return "redis://" + raw, nil
	case strings.Contains(raw[len(entries[0]):], "="):
		return "", errors.New("expected a URL but got a connection string; " +
			"use redis://:password@host:port, and rediss:// for ssl=true")
	case len(entries) > 1 && slices.ContainsFunc(entries, isEmpty):
		return "", errors.New("the list has an empty entry; add the node, or remove the comma or semicolon")
	case hostAndPort().MatchString(entries[0]):
		return "", errSeveralHosts
	}
	return "", errNoScheme
}

// readScheme returns "", "cluster", "sentinel" or "unix", and whether TLS is meant.
func readScheme(scheme string) (kind string, encrypted bool, err error) {
	parts := schemes().FindStringSubmatch(scheme)
	socket := parts != nil && (parts[2] == "socket" || parts[2] == "unix")
	switch {
	case scheme == "unix", socket && parts[1] == "":
		return "unix", false, nil
	case parts == nil, socket:
		return "", false, errNoScheme
	}
	return parts[2], parts[1] == "s", nil
}

// parameters has the settings from a URL's query.
type parameters struct {
	databases           []string
	master              string
	encrypted, insecure bool
}

// tunings lists the parameters that only tune another client. They say nothing about the server, and are ignored.
const tunings = `protocol timeout dial_timeout read_timeout write_timeout
	socket_timeout socket_connect_timeout socket_keepalive retry_on_timeout health_check_interval
	max_retries pool_size max_connections decode_responses encoding
	client_name clientname family
	min_retry_backoff max_retry_backoff dialer_retries dialer_retry_timeout context_timeout_enabled
	pool_fifo pool_timeout min_idle_conns max_idle_conns max_active_conns max_concurrent_dials
	idle_timeout max_conn_age conn_max_idle_time conn_max_lifetime conn_max_lifetime_jitter
	conn_max_lifetime_reap_interval read_buffer_size write_buffer_size
	pipeline_pool_size pipeline_min_idle_conns pipeline_read_buffer_size pipeline_write_buffer_size
	disable_identity disableidentity identity_suffix identitysuffix unstable_resp3
	max_redirects failing_timeout_seconds route_randomly route_by_latency route_by_latency_tolerance
	use_disconnected_replicas`

// unsupportedSwitches has the boolean URL parameters of go-redis that dlock cannot safely ignore, since they change the
// login or may be meant to prevent writes. A URL that turns one on is rejected, with the advice in this map.
var unsupportedSwitches = map[string]string{
	"read_only":                    "use --read-only to prevent writes",
	"replica_only":                 "use --read-only to prevent writes",
	"auth_empty_password":          "give any password for a user with nopass",
	"sentinel_auth_empty_password": "give any password for a user with nopass",
}

// parameterAlternatives says, for some parameters of other clients, what to use with dlock instead.
var parameterAlternatives = map[string]string{
	"password": "redis://:password@host", "username": "redis://user:password@host", "addr": "redis+cluster://h1,h2,h3",
	"ssl_ca_certs": "--cacert", "ssl_certfile": "--cert", "ssl_keyfile": "--key", "ssl_check_hostname": "--sni",
}

// errUnknownParameter does not name the parameter, which may be a part of a password.
var errUnknownParameter = errors.New("the URL has an unknown parameter after '?'; " +
	"use db=N if it selects the database, otherwise remove it; " + hint)

// readParameters parses a URL's query. encrypted is true if the URL's scheme asks for TLS, as rediss:// does.
func readParameters(rawQuery string, encrypted bool) (parameters, error) {
	p := parameters{encrypted: encrypted}
	query, err := url.ParseQuery(rawQuery)
	if err != nil || strings.Contains(rawQuery, "@") {
		return p, errUnknownParameter
	}

	verifyParameter := "" // the name of the parameter that has set p.insecure
	for _, key := range slices.Sorted(maps.Keys(query)) {
		name := strings.ToLower(key)
		value := query.Get(key)
		switch name {
		case "db", "database", "virtual_host", "dbindex": // the last two are Celery's and Symfony's
			p.databases = append(p.databases, query[key]...)
		case "sentinelmasterid", "master_name":
			p.master = value
		case "ssl", "tls":
			word := strings.ToLower(value)
			if word != "true" && (word != "false" || p.encrypted) {
				return p, errors.New("the URL's TLS setting is ambiguous; " +
					"use rediss:// or redis://, without " + name + "=")
			}
			p.encrypted = word == "true"
		case "ssl_cert_reqs", "skip_verify":
			insecure, err := skipsVerification(name, query[key])
			if err != nil {
				return p, err
			}
			if verifyParameter != "" && insecure != p.insecure {
				return p, errors.New(verifyParameter + " and " + name + " in the URL disagree; remove one")
			}
			p.insecure = insecure
			verifyParameter = name
		case "tls_verify_node_host":
			// Ignore this parameter: dlock by default verifies each server's certificate against the host that it
			// connects to.
		default:
			if err := checkIgnorable(name, query[key]); err != nil {
				return p, err
			}
		}
	}
	if verifyParameter != "" && !p.encrypted {
		return p, errors.New("the URL has " + verifyParameter + " but does not enable TLS; use rediss://")
	}
	return p, nil
}

// skipsVerification reads go-redis' skip_verify or redis-py's ssl_cert_reqs.
func skipsVerification(name string, values []string) (bool, error) {
	if name == "skip_verify" {
		return readSwitch(name, values)
	}
	switch strings.TrimPrefix(strings.ToLower(values[0]), "cert_") {
	case "none":
		return true, nil
	case "required", "optional":
		return false, nil
	}
	return false, errors.New("ssl_cert_reqs in the URL must be none or required")
}

// readSwitch reads a boolean as go-redis does, where the last value applies.
func readSwitch(name string, values []string) (bool, error) {
	switch values[len(values)-1] {
	case "true", "1":
		return true, nil
	case "false", "0", "":
		return false, nil
	}
	return false, errors.New(name + " in the URL must be true or false")
}

// checkIgnorable returns an error unless it is safe to ignore a parameter that dlock does not use.
func checkIgnorable(name string, values []string) error {
	unsupported := "the parameter " + name + " is not supported in a URL; "
	switch {
	case slices.Contains(strings.Fields(tunings), name):
		return nil
	case parameterAlternatives[name] != "":
		return errors.New(unsupported + "use " + parameterAlternatives[name])
	case unsupportedSwitches[name] != "":
		isOn, err := readSwitch(name, values)
		if isOn {
			return errors.New(unsupported + "remove it, and " + unsupportedSwitches[name])
		}
		return err
	}
	return errUnknownParameter
}
