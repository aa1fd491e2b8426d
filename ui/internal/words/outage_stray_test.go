package words

import (
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestAStrayCopyIsNotSaidToHaveAQuorum(t *testing.T) {
	stray := &inspect.Lock{State: inspect.Partial, Findings: []inspect.Finding{{ID: evidence.FindingPartial, Stray: true}}}
	c := Census{Locks: 2}
	c.AddHints(&inspect.Lock{State: inspect.Held}, 1)
	before := impactOfMinority(c).Short
	c.AddHints(stray, 1)
	after := impactOfMinority(c).Short
	if before != "the listed locks have a quorum" || after != "the other nodes are a quorum" {
		t.Errorf("%q, and beside a stray copy %q", before, after)
	}
}
