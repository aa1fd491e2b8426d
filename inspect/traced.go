package inspect

import (
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

// The recent past of a lock as MONITOR samples have shown it.
type (
	Traced     = judge.Traced
	TracedHold = judge.TracedHold
	TracedWait = judge.TracedWait
)

// NewTracedHold returns a hold with the verdict on its ending. The group may be nil.
func NewTracedHold(h trace.Hold, g *Group) TracedHold { return judge.NewTracedHold(h, g) }
