package holds

import "time"

// IsOutlastedBy reports whether a hold of this age is overdue in its group, which may be nil.
func (g *Group) IsOutlastedBy(age time.Duration, now time.Time) bool {
	return g.HasHistory() && age >= limit(g, now)
}

// HasUnprovenHistory reports whether the group, which may be nil, has a limit for alarms only.
func (g *Group) HasUnprovenHistory() bool {
	return g.HasHistory() && g.conclusiveReleases()-g.Unproven < minReleases
}

// WithReported merges another machine's groups into this one's. Those that replace a group keep its limit as OwnLimit.
func (gs Groups) WithReported(reported Groups, now time.Time) Groups {
	withOwnLimits := make(Groups, len(reported))
	for i, g := range reported.unmasked(gs.patterns) {
		withOwnLimits[i] = new(*g)
		withOwnLimits[i].OwnLimit = 0
		own := gs.containing(g.Pattern)
		if !own.HasUnprovenHistory() {
			withOwnLimits[i].OwnLimit = limit(own, now)
		}
	}
	return gs.Merged(withOwnLimits)
}
