package judge

import (
	"cmp"
	"slices"

	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

// The record of holds and the statistics of their groups, which polling shares with traces.
type (
	// HoldLog has the latest holds of one database's locks, and the statistics of their groups.
	HoldLog = holds.Log
	// Endings counts holds by how they ended.
	Endings = holds.Endings
	// Group has the statistics of the keys that match one pattern.
	Group = holds.Group
	// GroupEvidence is the part of a Group that only verdicts read.
	GroupEvidence = holds.Evidence
	// Groups is sorted by pattern, and immutable.
	Groups = holds.Groups
)

// WithRunning returns the latest holds of a lock with the one that it has now, which polling adds to a
// log only when it ends.
func WithRunning(history []holds.Hold, l *Lock) []holds.Hold {
	h, running := l.runningHold()
	if !running {
		return history
	}
	history = slices.Clone(history)
	if i := holds.Match(history, h); i >= 0 {
		history[i] = history[i].Merged(h)
		return history
	}
	history = append(history, h)
	slices.SortStableFunc(history, func(a, b holds.Hold) int { return a.Start.Compare(b.Start) })
	return history[max(0, len(history)-holds.MaxHistory):]
}

func (l *Lock) runningHold() (h holds.Hold, running bool) {
	if l == nil || l.State == Expired {
		return h, false
	}

	h = holds.Hold{Start: l.HeldSince, StartSeen: !l.HeldSince.IsZero() && !l.HeldIsMinimum}
	if h.Start.IsZero() { // a lock has no age during an outage
		for _, e := range l.History {
			if e.Kind == Taken || e.Kind == HandedOver {
				h.Start = e.At
			}
		}
	}
	for _, c := range l.Copies {
		if l.State != Unknown || c.Expiry.IsKnown() { // a read that was denied, or found no key, shows no hold
			h.Start = cmp.Or(h.Start, c.SampledAt)
		}
	}
	if o, named := l.Holder(); named {
		h.TokenHash = trace.TokenHash(o.Token)
	}
	return h, !h.Start.IsZero()
}
