package holds

import (
	"cmp"
	"slices"
)

// When the traced node fails, the trace of another node continues the running holds.

type earlierTrace struct {
	trace *Trace
	Hold  // with only the attempts that this trace has counted
}

// moveTo lets another trace continue the record, and reports whether it does. A node on which the hold has ended may
// only have lost its copy.
func (r *Record) moveTo(t *Trace, next *Hold) bool {
	known := r.hold()
	if next.Ending != StillHeld || known.Ended() {
		return false
	}
	last := earlierTrace{r.trace, *r.traced}
	for _, e := range r.earlier {
		last.Refused.Count -= e.Refused.Count
	}
	// A trace that returns still has its own count.
	others := slices.DeleteFunc(r.earlier, func(e earlierTrace) bool { return e.trace == t })
	r.earlier = append(others, last)
	return true
}

// addEarlier completes an observation with those of other nodes.
func (r *Record) addEarlier(h *Hold) {
	for _, e := range slices.Backward(r.earlier) {
		if e.Start.Before(h.Start) {
			h.Start = e.Start
			h.StartSeen = e.StartSeen
			h.New = e.New
		}
		h.Addr = cmp.Or(h.Addr, e.Addr)
		h.TTL = cmp.Or(h.TTL, e.TTL)
		h.Renewed = h.Renewed || e.Renewed
		h.Refused = e.Refused.plus(h.Refused)
	}
}
