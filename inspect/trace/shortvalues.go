package trace

import (
	"slices"

	"dlock/inspect/dialect"
)

// shortValues is what a lock's attempts show of values that do not look like tokens, such as numbers or a few bytes.
// Timestamps are left out: flags and throttles store those too, and two clients may have the same.
type shortValues struct {
	last uint64
	// differ says that two attempts had different values, and repeat that one was used for a second
	// hold or on a second host.
	differ, repeat bool
}

func (v shortValues) areTokens() bool { return v.differ && !v.repeat }

// recordShortValue takes an attempt.
func (l *lock) recordShortValue(o *op) {
	t := o.tokens[0]
	v := &l.shortValues
	if t.class != short || v.repeat {
		return
	}
	wasStored := slices.ContainsFunc(l.history, func(h *hold) bool {
		return h.token.hash == t.hash && (!h.stored() || h.client.onOtherHost(o.client))
	})
	v.repeat = wasStored || slices.ContainsFunc(l.waits, func(w *wait) bool {
		return w.token.is(t) && w.client.onOtherHost(o.client)
	})
	hasChanged := v.last != 0 && v.last != t.hash
	v.differ = v.differ || hasChanged && !dialect.NamedLikeData(l.key)
	v.last = t.hash
}
