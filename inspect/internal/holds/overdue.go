package holds

import "time"

// IsOutlastedBy reports whether a hold of this age is overdue in its group, which may be nil.
func (g *Group) IsOutlastedBy(age time.Duration, now time.Time) bool {
	return g.HasHistory() && age >= limit(g, now)
}

// WithReported merges another machine's groups into this one's. Those that replace a group keep its limit as OwnLimit.
func (gs Groups) WithReported(reported Groups, now time.Time) Groups {
	noted := make(Groups, len(reported))
	for i, g := range reported.unmasked(gs.patterns) {
		noted[i] = new(*g)
		noted[i].OwnLimit = limit(gs.containing(g.Pattern), now)
	}
	return gs.Merged(noted)
}
