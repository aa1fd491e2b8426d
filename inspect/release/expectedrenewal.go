package release

import "dlock/inspect"

// ShowedRenewals takes whether the question says that the holder renews the lock. If so, its answer covers the next
// renewal of a unique token. The new TTL of a value that repeats may be that of the next holder.
func (h *Hold) ShowedRenewals(l *inspect.Lock, isRenewed bool) {
	hasUniqueToken := h.Shown != nil && !h.Shown.Weak && l.OnRedis()
	h.expectsRenewal = isRenewed && hasUniqueToken
}

// HasNews reports whether the lock has changed in a way that the user has to confirm. known is its change so far.
func (h *Hold) HasNews(known inspect.Change) bool {
	isExpected := h.expectsRenewal && h.Change == inspect.ChangeRenewed
	return h.Change != known && !isExpected
}

// PlanToSend is Plan, except that an expected renewal after the last read does not stop it.
func (h *Hold) PlanToSend() inspect.Plan {
	if h.expectsRenewal {
		return h.Plan.Reconfirmed()
	}
	return h.Plan
}
