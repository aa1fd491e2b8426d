package inspect

import (
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

// ExpiryIsAlarm reports whether a hold that expired was meant to be released or renewed. The group may be nil.
func ExpiryIsAlarm(g *Group, h trace.Hold) bool { return judge.ExpiryIsAlarm(g, h) }

// ExpiredByDesign reports whether a hold that expired is of a group whose keys are meant to. The group may be nil.
func ExpiredByDesign(g *Group, h trace.Hold) bool { return judge.ExpiredByDesign(g, h) }
