package document

import (
	"testing"

	"dlock/inspect"
)

func TestFreedIsUnknownAfterAFailedCheck(t *testing.T) {
	r := inspect.Result{Nodes: []inspect.NodeOutcome{{Outcome: inspect.OutReleased}}}
	if got := Freed(&r); got == nil || *got {
		t.Errorf("after a check that found the key: %v", got)
	}
	r.Nodes[0].Unchecked = true
	if Freed(&r) != nil {
		t.Error("a failed check gave a verdict")
	}
	r.Freed = true // by the other nodes
	if got := Freed(&r); got == nil || !*got {
		t.Errorf("with a quorum that was checked: %v", got)
	}
}
