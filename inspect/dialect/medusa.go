package dialect

import (
	"strings"
	"time"
)

// medusa is the shop system's locking-redis: a random UUID for what it runs
// under a lock by itself, and otherwise the owner that the application names, or
// a star where it names none.
type medusa struct{ chosenText }

func (medusa) Name() string { return "medusa" }

func (medusa) naming() Naming { return NamedByApplication }

func (medusa) Patterns() []string { return []string{"medusa_lock:*"} }

func (medusa) Recognise(e Entry) (Decoded, bool) {
	if _, ok := under(e.Key, "medusa_lock:"); !ok || !isText(e.text()) {
		return Decoded{}, false
	}
	if id, ok := strings.CutPrefix(e.Value, "execute:"); ok && isUUID4(id) {
		d := mutex(e, Certain, Holder{})
		d.Habits = Habits{Renews: 20 * time.Second}
		return d, true
	}
	h := Holder{Owner: e.Value}
	if e.Value == "*" {
		h.Owner = ""
	}
	d := mutex(e, Likely, h)
	d.Habits = Habits{Endless: true}
	return d, true
}
