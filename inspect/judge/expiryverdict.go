package judge

import "dlock/inspect/internal/holds"

// ExpiryIsAlarm reports whether a hold that expired was meant to be released or renewed. The group may be nil.
func ExpiryIsAlarm(g *Group, h holds.Hold) bool { return holds.ExpiryIsAlarm(g, h) }

// ExpiredByDesign reports whether a hold that expired is of a group whose keys are meant to. The group may be nil.
func ExpiredByDesign(g *Group, h holds.Hold) bool {
	return h.Ending == holds.Expired && holds.ExpiresByDesign(g, h.Refused.Count > 0)
}
