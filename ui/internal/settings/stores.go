package settings

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
)

func storeOf(raw string) dialect.Store {
	if scheme, _, ok := strings.Cut(raw, "://"); ok {
		return stores.ForScheme(scheme)
	}
	return dialect.Redis
}

// hasUnknownScheme leaves a scheme that resembles one of Redis to its parser, which knows the likely mistakes.
func hasUnknownScheme(raw string) bool {
	scheme, _, found := strings.Cut(strings.ToLower(raw), "://")
	isLikeRedis := slices.ContainsFunc([]string{"redis", "valkey", "unix", "sentinel"}, func(word string) bool {
		return strings.Contains(scheme, word)
	})
	if !found || isLikeRedis {
		return false
	}
	return !isPostgresJDBC(raw) && storeOf(raw) == dialect.Redis
}

// errPostgresJDBC has the right form, since the parameters of that driver are not those of libpq.
var errPostgresJDBC = errors.New("write this JDBC URL as postgres://USER@HOST:5432/DATABASE, without the driver's parameters")

func isPostgresJDBC(raw string) bool { return strings.HasPrefix(raw, "jdbc:postgresql:") }

// knownStores names each store with its scheme.
func knownStores() string {
	var all []string
	for _, s := range stores.All {
		scheme, _, _ := strings.Cut(s.URL, "://")
		all = append(all, fmt.Sprintf("%s:// (%s)", scheme, s.Kind.Name()))
	}
	return strings.Join(all[:len(all)-1], ", ") + " or " + all[len(all)-1]
}

// Store is the kind of store that the nodes' URLs name.
func (a Access) Store() dialect.Store {
	for _, raw := range a.Nodes {
		if store := storeOf(raw); store != dialect.Redis {
			return store
		}
	}
	return dialect.Redis
}

// OpenStore is [Settings.Open] for another store than Redis.
func (s *Settings) OpenStore(readOnly bool) (access.Server, error) {
	store := s.Store()
	open := stores.Of(store).Open
	switch {
	case open == nil:
		return nil, fmt.Errorf("%s: %s is not supported in this mode", s.From("node"), store.Name())
	case len(s.Nodes) > 1:
		return nil, fmt.Errorf("%s: %s cannot be combined with other nodes; use one URL with comma-separated hosts, or one profile per store",
			s.From("node"), store.Name())
	case s.DB != 0:
		return nil, fmt.Errorf("%s selects a Redis database; remove it for %s", s.From("db"), store.Name())
	}
	o, err := s.storeOptions(readOnly)
	if err != nil {
		return nil, err
	}
	server, err := open(s.Nodes[0], o)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", s.From("node"), s.Secrets().Redact(err.Error()))
	}
	return server, nil
}

func (s *Settings) storeOptions(readOnly bool) (o access.Options, err error) {
	o = access.Options{Timeout: s.Timeout, User: s.User, ReadOnly: readOnly || s.ReadOnly}
	o.DialTimeout = 2 * o.Timeout // a login takes several round trips
	if o.TLS, err = s.tlsConfig(); o.TLS == nil && s.TLS {
		o.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	// The password of redis-cli is not meant for another server.
	if password := s.Password; password != "" && s.From("password").where != "REDISCLI_AUTH" {
		o.Password = func(context.Context) (string, error) { return password, nil }
	}
	if s.PasswordSource != nil {
		o.Password = s.PasswordSource.Password
		o.Refused = s.PasswordSource.Refused
	}
	if s.Tunnel != nil {
		o.Dial = s.Tunnel.Dial
		o.DialTimeout += s.commandTimeout
	}
	return o, err
}

// Where a password stands in a store's URL. A user without a password is usual there.
var (
	afterUser = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?s)^((?:jdbc:)?[^:/]+://[^:/]*:)(.*)@`)
	})
	inQuery = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)([?&][\w.-]*(?:password\d?|passwd|pass|pwd|secret|token)=)([^&]*)`)
	})
)

// storeSecrets are the passwords in a store's URL, as written and decoded.
func storeSecrets(raw string) (secrets []string) {
	for _, m := range append(afterUser().FindAllStringSubmatch(raw, 1), inQuery().FindAllStringSubmatch(raw, -1)...) {
		decoded, _ := url.PathUnescape(m[2])
		secrets = append(secrets, m[2], decoded)
	}
	return secrets
}

// maskStore shows nothing of an SQL URL that cannot be parsed, since a password may be anywhere in it.
func maskStore(raw string) string {
	store := stores.Of(storeOf(raw))
	if store.SQL != 0 {
		server, err := store.Open(raw, access.Options{})
		if err != nil {
			return "(" + err.Error() + ")"
		}
		server.Close()
	}
	return afterUser().ReplaceAllString(inQuery().ReplaceAllString(raw, "${1}***"), "${1}***@")
}

// hasPassword reports whether a node's URL must be kept from others.
func hasPassword(raw string) bool {
	if storeOf(raw) != dialect.Redis {
		return storeSecrets(raw) != nil
	}
	return text.HasCredentials(raw)
}
