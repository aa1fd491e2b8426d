package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/text"
	"dlock/ui/words"
)

// Failovers returns the recent changes of primary. An answer begins with them, since they may be the cause of all
// the rest. They are over, so they count as no problem themselves.
func (s *Survey) Failovers() []inspect.NodeFinding {
	return slices.DeleteFunc(slices.Clone(s.Findings), func(f inspect.NodeFinding) bool {
		return f.ID != evidence.FindingFailover
	})
}

// AfterFailover says what a failover means for the locks.
func AfterFailover(f inspect.NodeFinding) text.Safe {
	return "A lock whose release failed then stays until it expires. " + words.Prose(f.Advice)
}

// wasLost reports whether the harm that a trace has found is a loss, for which the clients are not to blame.
func (c Case) wasLost() bool {
	harm := c.harmfulBug()
	return harm != nil && harm.ID == evidence.FindingLost
}
