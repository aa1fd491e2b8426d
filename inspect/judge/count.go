package judge

import "strconv"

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
