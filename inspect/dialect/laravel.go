package dialect

import (
	"slices"
	"strings"
	"time"
)

// laravel is the cache lock of the Laravel framework: 16 random letters and
// digits under a name with the application's prefixes, perhaps as PHP
// serializes them. The framework locks for many things by itself, which show
// in the name.
type laravel struct{ text }

func (laravel) Name() string { return "laravel" }

func (laravel) naming() Naming { return NamedByApplication }

func (laravel) Patterns() []string {
	var out []string
	for _, n := range laravelNames {
		out = append(out, "*"+n.part+"*")
	}
	return out
}

const (
	laravelSchedule = "framework/schedule-"
	// laravelOverlap is for how long withoutOverlapping locks by default.
	laravelOverlap = 24 * time.Hour
)

// laravelNames are the framework's own names and what it does with them.
var laravelNames = []struct {
	part   string
	kind   string
	habits Habits
	ttl    string // the setting
}{
	{"laravel_unique_job:", Job, Habits{Endless: true, Enqueued: true, Careless: true}, "uniqueFor"},
	{"laravel-queue-overlap:", Job, Habits{Endless: true}, "expireAfter"},
	{"illuminate:cache:flexible:lock:", Mutex, Habits{Endless: true}, ""},
	{"framework/command-", Job, Habits{Careless: true}, ""},
	{laravelSchedule, Job, Habits{Careless: true}, "the minutes of withoutOverlapping"},
}

func (laravel) settings(key string) Settings {
	for _, n := range laravelNames {
		if strings.Contains(key, n.part) {
			return Settings{TTL: n.ttl}
		}
	}
	return Settings{TTL: "the seconds of Cache::lock", ForceRelease: "forceRelease()"}
}

func (laravel) Recognise(e Entry) (Decoded, bool) {
	value := unwrap(e.text())
	token, limiter := all(value, 16, isAlnum), all(value, 20, isAlnum)
	mark := isLaravelMark(value)
	if !token && !limiter && !mark {
		return Decoded{}, false
	}
	for _, n := range laravelNames {
		if limiter || !strings.Contains(e.Key, n.part) {
			continue
		}
		d := mutex(e, Likely, Holder{})
		d.Kind, d.Habits = n.kind, n.habits
		if _, ok := laravelRun(e.Key); ok {
			d.Habits = Habits{Lingers: true}
		}
		return d, true
	}
	if mark {
		return Decoded{}, false
	}
	prefixed := strings.Contains(e.Key, "-database-") || strings.Contains(e.Key, "_database_")
	switch {
	case prefixed && limiter:
		d := mutex(e, Possible, Holder{})
		d.Kind = Semaphore // one of several keys that differ in the number at the end
		return d, true
	case value != e.Value: // as the cache stores any string
		return mutex(e, Possible, Holder{}), true
	case prefixed:
		return mutex(e, Likely, Holder{}), true
	}
	return Decoded{}, false
}

// laravelPrefixes are how the default prefixes of the database and of the cache end, in newer and older versions.
var laravelPrefixes = [...]struct{ database, cache string }{{"-database-", "-cache-"}, {"_database_", "_cache"}}

// CutCachePrefix returns a key without Laravel's default prefixes, under which Cache::lock stores its locks among the
// cache entries. Cached strings are serialized there, and a lock's token is not.
func CutCachePrefix(key string) (name string, found bool) {
	for _, prefix := range laravelPrefixes {
		if _, rest, ok := strings.Cut(key, prefix.database); ok {
			_, name, found = strings.Cut(rest, prefix.cache)
			return name, found
		}
	}
	return "", false
}

// isLaravelMark reports what older versions write instead of a token: 1 or true, plain
// or as PHP and igbinary serialize them.
func isLaravelMark(value string) bool {
	return slices.Contains([]string{"1", "i:1;", "b:1;", "\x00\x00\x00\x02\x05"}, value)
}

func (laravel) repeats(token string) bool { return !scrambled(unwrap(token)) }

// laravelRun reads the hour and minute in a key of onOneServer. Such a key stays for
// an hour, so that no other server runs the same.
func laravelRun(key string) (hhmm string, ok bool) {
	_, name, _ := strings.Cut(key, laravelSchedule)
	if len(name) != 44 || !isHex(name[:40], 40) || !isDigits(name[40:]) {
		return "", false
	}
	return name[40:], true
}

// isWithoutOverlapping reports the key of a scheduled task that is running.
func isWithoutOverlapping(key string) bool {
	_, name, _ := strings.Cut(key, laravelSchedule)
	return isHex(name, 40)
}

// Questions asks when the lock of a scheduled task ends. Neither command resets the
// key's idle time.
func (laravel) Questions(e Entry, _ Decoded) [][]string {
	if !isWithoutOverlapping(e.Key) {
		return nil
	}
	return [][]string{{"PTTL", e.Key}, {"TIME"}}
}

// Learn counts back from the end, since nothing renews the lock. With half a day left
// or less the task may as well have chosen a short life and just begun, and an age
// that is too high would have a running task released.
func (laravel) Learn(_ Entry, d *Decoded, answers []any) Extra {
	if len(answers) != 2 || len(d.Holders) != 1 {
		return Extra{}
	}
	left, _ := numberIn(answers[0])
	full := laravelOverlap.Milliseconds()
	if now, ok := clockIn(answers[1]); ok && full/2 < left && left <= full {
		// Whole seconds, so that the next look comes to the same moment.
		d.Holders[0].Since = time.Unix((now.UnixMilli()+left-full)/1000, 0)
	}
	return Extra{}
}

// unwrap takes a string out of what PHP's serializers make of it, if it is
// that; otherwise it returns the value as it is.
func unwrap(value string) string {
	const igbinary = "\x00\x00\x00\x02\x11" // then a byte with the length
	if rest, ok := strings.CutPrefix(value, igbinary); ok && rest != "" && len(rest)-1 == int(rest[0]) {
		return rest[1:]
	}
	rest, ok := strings.CutPrefix(value, "s:")
	digits, quoted, split := strings.Cut(rest, ":")
	n, counted := pidOf(digits)
	if !ok || !split || !counted || len(quoted) != n+3 || quoted[0] != '"' || quoted[n+1:] != `";` {
		return value
	}
	return quoted[1 : n+1]
}
