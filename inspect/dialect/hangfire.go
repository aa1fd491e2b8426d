package dialect

import (
	"strings"
	"time"
)

// hangfire is Hangfire.Redis.StackExchange: one GUID for each process, the
// same in all its locks.
// Its tokens repeat: the value is made once for a process.
type hangfire struct{ repeatingText }

func (hangfire) Name() string { return "hangfire" }

func (hangfire) naming() Naming { return NamesProcess }

// Patterns are Hangfire's own locks, and Type.Method of DisableConcurrentExecution.
// All keys under the prefix would be several for each job.
func (hangfire) Patterns() []string { return []string{"{hangfire}:*lock*", "{hangfire}:*.*"} }

var hangfireHabits = Habits{
	Renews:      15 * time.Second,
	Consequence: "the holder's job keeps running, and its process may retry the renewal in a tight loop until it is restarted",
}

func (hangfire) Recognise(e Entry) (Decoded, bool) {
	if !strings.HasPrefix(strings.TrimPrefix(e.Key, "{"), "hangfire") || !isUUID4(e.text()) {
		return Decoded{}, false
	}
	d := mutex(e, Likely, Holder{Owner: e.Value})
	if strings.HasPrefix(e.Key, "{hangfire}:") { // all other strings there are counters
		d.Confidence = Certain
	}
	d.Habits = hangfireHabits
	return d, true
}
