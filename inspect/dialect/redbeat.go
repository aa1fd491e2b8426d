package dialect

import (
	"strings"
	"time"
)

// redbeat is the scheduler celery-redbeat: the lock of redis-py, held by the
// one beat that is active.
type redbeat struct{ uniqueText }

func (redbeat) Name() string { return "redbeat" }

func (redbeat) settings(string) Settings { return Settings{TTL: "redbeat_lock_timeout"} }

func (redbeat) Patterns() []string { return []string{"redbeat::lock"} }

var redbeatHabits = Habits{
	Renews:      300 * time.Second,
	Consequence: "a beat still running exits with a LockNotOwnedError at its next tick and must be restarted",
}

// Recognise also takes a prefix of the application's that has the library's name in it.
func (redbeat) Recognise(e Entry) (Decoded, bool) {
	h, ok := redisPyHolder(e.text())
	if !ok || !strings.HasSuffix(e.Key, ":lock") || !strings.Contains(e.Key, "redbeat") {
		return Decoded{}, false
	}
	d := mutex(e, Certain, h)
	d.Habits = redbeatHabits
	return d, true
}
