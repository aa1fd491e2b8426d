package text

import (
	"net/url"
	"regexp"
	"strings"
	"sync"

	"dlock/lockcore/typed"
)

// Argument is the form in which a key or a token is printed: plain when it is
// plain, else in double quotes with escapes, and accepted back as an argument
// either way. Pasted into a shell, it runs nothing.
func Argument(raw string) Safe {
	q := string(ForProgram(raw))
	if !strings.ContainsAny(q, shellSyntax+"(") { // fish runs what stands in parentheses
		return Safe(q)
	}
	if q[0] != '"' {
		q = `"` + q + `"`
	}
	if onWindows {
		q = withoutCmdSyntax(q)
	}
	// A shell expands these within double quotes too, and would keep a backslash before "!".
	return Safe(strings.NewReplacer("$", `\$`, "`", "\\`", "!", `\x21`).Replace(q))
}

// shellSyntax are the characters with which a word can run a command or write a file.
const shellSyntax = "$`!;&|<>"

// Word is a name as it is, unless a shell would act on it. Then it is [Argument].
func Word(raw string) Safe {
	if strings.ContainsAny(raw, shellSyntax) {
		return Argument(raw)
	}
	return Clean(raw)
}

// ForProgram is [Argument] without the escapes for a shell, for output that programs read.
func ForProgram(raw string) Safe {
	q := Quote(raw)
	looksLikeOption := strings.HasPrefix(q, "-") || typed.LongDash(q)
	if looksLikeOption || q == raw && HasCredentials(q) {
		// Pasted back it would be read as an option, or refused as the URL
		// of a node.
		q = `"` + q + `"`
	}
	return Escaped(q)
}

// connectionString matches a host, a URL or name=value pairs that a password follows, as .NET,
// Azure and libpq write them.
var connectionString = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?is)^\s*["']?` +
		`(([\w.-]+|\[[\w:.]+\])(:\d+)?[,;](.*[,;])?|(\w+\s*=|[\w+:-]+://).*[,;?&\s])?` +
		`\s*(password|pwd|accesskey)\s*=`)
})

// HasCredentials reports whether an argument is a URL, an address or a connection string that may hold a
// password, so that it must not be printed as if it were a key.
func HasCredentials(arg string) bool {
	if strings.Contains(arg, "=") && connectionString().MatchString(arg) {
		return true
	}
	if !strings.Contains(arg, "@") {
		return false
	}
	scheme, rest, ok := strings.Cut(arg, "://")
	if !ok || !strings.Contains(rest, "@") {
		return addressWithPassword(arg)
	}
	scheme = strings.ToLower(scheme)
	if scheme == "unix" || strings.HasPrefix(scheme, "redis") || strings.HasPrefix(scheme, "valkey") {
		return true
	}
	u, err := url.Parse(arg)
	return err != nil || u.User != nil
}

// address matches [user]:password@host[:port] and what may follow in a URL.
var address = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)^\s*["']?([\w.-]*):(.+)@(?:[\w.-]+|\[[\w:.]+\])(:\d{4,5})?(?:[/?,].*)?["']?\s*$`)
})

// addressWithPassword reports a URL without its scheme. Keys have colons and @ too, as in
// lock:bob@example.com, so whatever is more like a key is taken for one.
func addressWithPassword(arg string) bool {
	m := address().FindStringSubmatch(arg)
	if m == nil || strings.Trim(m[2], "*?") == "" {
		return false
	}
	user := strings.ToLower(m[1])
	port := m[3] != ""
	segments := strings.Contains(m[2], ":")
	if user == "" || user == "default" {
		return port || !segments // the keys of Django's cache begin with :1:
	}
	isLockPrefix := user == "lock" || user == "locks" || user == "mutex"
	return port && !segments && !isLockPrefix
}
