package holds

import "time"

// Outlasts reports whether a hold of this age is overdue in its group, which may be nil.
func Outlasts(g *Group, age time.Duration, now time.Time) bool {
	return HasHistory(g) && age >= limit(g, now)
}
