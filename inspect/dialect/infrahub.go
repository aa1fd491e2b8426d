package dialect

import (
	"strings"
	"time"
)

// infrahub is Infrahub's lock: the time at which a worker requested it, and the worker's identity.
type infrahub struct{ uniqueText }

func (infrahub) Name() string { return "infrahub" }

func (infrahub) naming() Naming { return NamesProcess }

func (infrahub) Patterns() []string { return []string{"lock.*"} }

func (infrahub) Recognise(e Entry) (Decoded, bool) {
	if _, ok := under(e.Key, "lock."); !ok {
		return Decoded{}, false
	}
	at, worker, _ := strings.Cut(e.text(), "::")
	if !isOneWord(worker) {
		return Decoded{}, false
	}
	since, err := time.Parse(time.RFC3339Nano, at)
	if err != nil {
		since, _ = seconds(at)
	}
	if !plausible(since) {
		return Decoded{}, false
	}
	d := mutex(e, Likely, Holder{Owner: worker, Since: since.UTC()})
	d.Habits = Habits{
		Endless:     true,
		Consequence: "a holder still running may fail with LockNotOwnedError when its work is done",
	}
	return d, true
}
