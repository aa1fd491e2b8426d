package dialect

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Shows reports whether a search may show the value of a confirmed lock. A lock word in the name is
// not enough, since vault:lease:db has one too: the key must be where the user keeps locks, or its
// value must have the format of a library or a [LockForm].
func (l *Libraries) Shows(e Entry, d Decoded) bool {
	if !e.HasValue {
		return true
	}
	if l.inLockPrefix(e.Key) || MatchesAny(l.Named, e.Key) || MatchesAny(l.Locks, e.Key) {
		return true
	}

	hasLockFormat := d.Library != Unknown || len(d.Candidates) > 0 || LockForm(e.Value)
	return hasLockFormat && !namesSecret(e.Key)
}

// ForMasking returns the libraries that decide whether a key's value is shown, and whether they differ from l. A glob
// or a prefix such as billing: also matches the secrets beside the locks, so it does not count for a secret's name.
func (l *Libraries) ForMasking(key string) (libraries *Libraries, narrowed bool) {
	isInScope := !l.inLockPrefix(key) && (l.underGlob(key) || l.SharesPrefix(key))
	if !isInScope || !NamesCredential(key) {
		return l, false
	}
	unscoped := *l
	unscoped.Named = nil
	unscoped.Prefix = ""
	return &unscoped, true
}

var credentialWords = vocabularyOf("key keys token tokens cred creds pass pw pwd passphrase passcode psk sk pat " +
	"salt pepper hmac signing bearer jwt otp totp pin dsn cookie csrf xsrf session sessions sess sid " +
	"accesskey privatekey authkey accesstoken refreshtoken authtoken apitoken sessionid")

// NamesCredential reports whether a name says that its value is a secret. Unlike [NamedLikeSecret] it ignores mere
// hints such as api or credit, which ordinary locks have too, and the lock that guards a secret.
func NamesCredential(key string) bool {
	if cluesOfName(key).has(saysLock | saysRunning) {
		return namesSecret(key) && strings.Contains(strings.ToLower(key), "lease") // secrets have leases too
	}
	return namesSecret(key) || hasWordOf(key, credentialWords)
}

// namesSecret reports a key whose value may be a secret in a lock's form: an API key can be a UUID.
func namesSecret(key string) bool {
	key = strings.ToLower(key)
	return slices.ContainsFunc([]string{"vault", "secret", "credential", "passw", "api_key", "apikey"},
		func(word string) bool { return strings.Contains(key, word) })
}

// numberedHost matches names such as web-1 and api-5d8f7-x2k4p.prod. Any other word may be a password.
var numberedHost = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[a-z][a-z0-9]*([-._][a-z0-9]+)+$`)
})

// LockForm reports whether a value has a form that applications give to their own locks: a
// filler, a time, a process, a host, or a name beside a UUID or a time.
func LockForm(value string) bool {
	const pidDigits = 7
	v := unwrapped(value)
	mayBePID := len(v) <= pidDigits && leadingDigits(v) == len(v)
	if _, err := netip.ParseAddr(v); err == nil {
		return true
	}
	if Filler(value) || OnlyTime(v) || mayBePID {
		return true
	}
	if len(v) > maxCustomToken || !legible(v) {
		return false
	}
	if readValue("", v).PID != 0 {
		return true
	}

	marked := numberedHost().MatchString(v) && strings.ContainsAny(v, "0123456789")
	for at := 0; at < len(v); at++ {
		n := uuidLength(v[at:])
		if n == 0 {
			_, n, _ = timeAt(v[at:])
		}
		if word := wordAt(v, at); n > 0 {
			marked = true
		} else if byChance(word) || looksUnique(word) {
			return false
		} else {
			n = len(word)
		}
		at += n
	}
	return marked
}
