package dialect

import (
	"strings"
	"time"
)

// redisMutex is kenn/redis-mutex, whose value is when the lock lapses, while
// the key has no expiry. Under other names a time is rather that at which some
// program took its lock.
type redisMutex struct{ uniqueText }

func (redisMutex) Name() string { return "redis-mutex" }

func (redisMutex) Patterns() []string { return []string{"RedisMutex:*"} }

func (redisMutex) Recognise(e Entry) (Decoded, bool) {
	until, ok := lapse(e.text())
	if _, named := under(e.Key, "RedisMutex:"); !ok || !named {
		return Decoded{}, false
	}
	d := mutex(e, Likely, Holder{Until: until})
	d.Habits = Habits{Endless: true, Careless: true} // its release is a GET and then a DEL
	if e.lapsed(until) {
		d.Holders = nil
	}
	return d, true
}

// lapse reads a moment in Unix seconds with a fraction.
func lapse(s string) (time.Time, bool) {
	whole, fraction, _ := strings.Cut(s, ".")
	if len(whole) != 10 || !isDigits(whole) || !isDigits(fraction) {
		return time.Time{}, false
	}
	return seconds(s)
}
