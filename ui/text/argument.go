package text

import (
	"net/url"
	"strings"

	"dlock/lockcore/typed"
)

// Argument is the form in which a key or a token is printed: plain when it is
// plain, else in double quotes with escapes, and accepted back as an argument
// either way.
func Argument(raw string) Safe {
	q := Quote(raw)
	if strings.HasPrefix(q, "-") || typed.LongDash(q) || q == raw && HasCredentials(q) {
		// Pasted back it would be read as an option, or refused as the URL
		// of a node.
		q = `"` + q + `"`
	}
	return Escaped(q)
}

// HasCredentials reports whether an argument is a Redis URL that may hold a
// password, so that it must not be printed as if it were a key.
func HasCredentials(arg string) bool {
	scheme, rest, ok := strings.Cut(arg, "://")
	if !ok || !strings.Contains(rest, "@") {
		return false
	}
	if scheme = strings.ToLower(scheme); scheme == "unix" || strings.HasPrefix(scheme, "redis") || strings.HasPrefix(scheme, "valkey") {
		return true
	}
	u, err := url.Parse(arg)
	return err != nil || u.User != nil
}
