package dialect

import (
	"net/netip"
	"regexp"
	"strings"
	"sync"
)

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
