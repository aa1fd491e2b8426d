package holds

import "time"

// IsOutlastedBy reports whether a hold of this age is overdue in its group, which may be nil.
func (g *Group) IsOutlastedBy(age time.Duration, now time.Time) bool {
	return g.HasHistory() && age >= limit(g, now)
}
