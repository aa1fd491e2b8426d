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

// unquote takes spaces and quotes from around a text: docker --env-file keeps both.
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
	// nextURL finds what stands between two URLs. A password has no "://" in it.
	nextURL = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(\s*,\s*|\s+)["']?[A-Za-z+-]+://`) })
	schemes = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:redis|valkey)(s?)(?:[+-](cluster|sentinel|socket|unix))?$`)
	})
)

// Split returns the URLs of a list that has commas or spaces between them, without quotes.
// The hosts of one URL stay together.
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
		urls = append(urls, apart(list[from:at[2]])...)
		from = at[3]
	}
	return append(urls, apart(list[from:])...)
}

// apart parts a URL from the words without a scheme that follow. A space may also stand in a
// password, a query or a list of hosts, and then nothing is parted.
func apart(text string) []string {
	text = unquote(text)
	words := strings.Fields(text)
	if len(words) <= 1 {
		return []string{text}
	}

	inHostsOrQuery := strings.ContainsAny(words[0], ",?")
	hasSocketPath := strings.Contains(text, ":///")
	urlContinues := strings.ContainsAny(text[len(words[0]):], "@,")
	if inHostsOrQuery || hasSocketPath || urlContinues {
		return []string{text}
	}
	return words
}

// withScheme returns a URL without what is around it, and host:port as a URL.
func withScheme(raw string) (string, error) {
	raw = unquote(raw)
	first, rest, _ := strings.Cut(raw, ",")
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
	case strings.Contains(rest, "="):
		return "", errors.New("expected a URL but got a connection string; " +
			"use redis://:password@host:port, and rediss:// for ssl=true")
	case hostAndPort().MatchString(first):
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

// parameters is what stands after the '?' of a URL.
type parameters struct {
	databases           []string
	master              string
	encrypted, insecure bool
}

// tunings are parameters that tune another client and say nothing of the server.
var tunings = strings.Fields(`protocol timeout dial_timeout read_timeout write_timeout
	socket_timeout socket_connect_timeout socket_keepalive retry_on_timeout health_check_interval
	max_retries pool_size max_connections decode_responses encoding
	client_name clientname family`)

// elsewhere says where dlock takes what other clients take from a parameter.
var elsewhere = map[string]string{
	"password": "redis://:password@host", "username": "redis://user:password@host", "addr": "redis+cluster://h1,h2,h3",
	"ssl_ca_certs": "--cacert", "ssl_certfile": "--cert", "ssl_keyfile": "--key", "ssl_check_hostname": "--sni",
}

// readParameters reads a URL's query. encrypted is what the scheme says.
func readParameters(rawQuery string, encrypted bool) (parameters, error) {
	p := parameters{encrypted: encrypted}
	unknown := errors.New("the URL has an unknown parameter after '?'; " +
		"use db=N if it selects the database, otherwise remove it; " + hint)
	query, err := url.ParseQuery(rawQuery)
	if err != nil || strings.Contains(rawQuery, "@") {
		return p, unknown
	}

	aboutTLS := false
	for _, key := range slices.Sorted(maps.Keys(query)) {
		name := strings.ToLower(key)
		value := query.Get(key)
		word := strings.TrimPrefix(strings.ToLower(value), "cert_")
		switch name {
		case "db", "database", "virtual_host", "dbindex": // the last two are Celery's and Symfony's
			p.databases = append(p.databases, query[key]...)
		case "sentinelmasterid", "master_name":
			p.master = value
		case "ssl", "tls":
			if word != "true" && (word != "false" || p.encrypted) {
				return p, errors.New("the URL's TLS setting is ambiguous; " +
					"use rediss:// or redis://, without " + name + "=")
			}
			p.encrypted = word == "true"
		case "ssl_cert_reqs":
			if word != "none" && word != "required" && word != "optional" {
				return p, errors.New("ssl_cert_reqs in the URL must be none or required")
			}
			p.insecure = word == "none"
			aboutTLS = true
		default:
			if form, ok := elsewhere[name]; ok {
				return p, errors.New("the parameter " + name + " is not supported in a URL; use " + form)
			}
			if !slices.Contains(tunings, name) {
				return p, unknown
			}
		}
	}
	if aboutTLS && !p.encrypted {
		return p, errors.New("the URL has ssl_cert_reqs but does not enable TLS; use rediss://")
	}
	return p, nil
}
