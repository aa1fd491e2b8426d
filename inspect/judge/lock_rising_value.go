package judge

import (
	"slices"
	"strconv"
)

// Clients that acquire with INCR change the value with each refused attempt, which polling takes for a handover. This
// file follows the stored values, since a hot lock has no events for them, and a masked one does not show them.

// countTrend says how a lock's value has changed since dlock found it.
type countTrend uint8

const (
	valueUnchanged countTrend = iota
	countRises
	// noCount is final. The key was free, or its value changed to something other than a higher count.
	noCount
)

// trackCount decides [Assessment.CountsUp].
func (c *Case) trackCount() {
	tr := c.track
	present, _ := c.verdict.trackedHolder()
	areKnown := present.held && !present.tokenUnknown && tr.tracked.held && !tr.tracked.tokenUnknown
	hasChanged := areKnown && present != tr.tracked
	switch {
	case tr.count == noCount:
	case c.verdict.State == Expired:
		tr.count = noCount
	case hasChanged && isHigherCount(tr.tracked.token, present.token):
		tr.count = countRises
	case hasChanged:
		tr.count = noCount
	}
}

// CountsUp is [Assessment.CountsUp], for a caller that needs no other part of the assessment.
func (l *Lock) CountsUp() bool { return l.countsUp }

// SetCountsUp restores [Lock.CountsUp] in a lock that is being read from a recording.
func (l *Lock) SetCountsUp(countsUp bool) { l.countsUp = countsUp }

// WasTaken reports whether the lock's history has an acquisition. A [Taken] also ends each period in which a lock is
// hot. A rising count has not been free since dlock found it, so only its first event can be an acquisition.
func (l *Lock) WasTaken() bool {
	first := slices.IndexFunc(l.History, func(e Event) bool { return e.Kind == Taken })
	if !l.countsUp {
		return first >= 0
	}
	hasAllEvents := len(l.History) < maxEventsPerLock
	return first == 0 && hasAllEvents
}

// isHigherCount leaves out timestamps, which many healthy locks store.
func isHigherCount(before, after string) bool {
	const bits = 30 // a Unix time has needed more since 2004
	first, err := strconv.ParseUint(before, 10, bits)
	if err != nil {
		return false
	}
	second, err := strconv.ParseUint(after, 10, bits)
	return err == nil && second > first
}
