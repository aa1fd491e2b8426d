package cmdutil

import (
	"reflect"
	"slices"
	"testing"

	"dlock/inspect"
	"dlock/inspect/testdata/churntest"
	"dlock/lockcore/node"
)

func TestRedactingChangedLocksEqualsRedactingAll(t *testing.T) {
	t.Parallel()
	r := redactor{node.NewSecrets("hunter2")}
	var kept inspect.LockTable[*inspect.Lock]
	leaking, redactions := make(map[*inspect.Lock]*inspect.Lock), 0
	for s := range churntest.Snapshots(1, 100) {
		locks := slices.Clone(s.Locks)
		for i, l := range locks {
			if l.Has(inspect.Stuck) && leaking[l] == nil {
				leaking[l] = new(*l)
				leaking[l].Findings = append(slices.Clone(l.Findings), inspect.Finding{Text: "ERR hunter2"})
			}
			if leaking[l] != nil {
				locks[i] = leaking[l]
			}
		}
		got := r.changedLocks(&kept, locks)
		if !reflect.DeepEqual(got, r.locks(locks)) {
			t.Fatalf("snapshot %d differs", s.Seq)
		}
		if !slices.Equal(got, locks) {
			redactions++
		}
	}
	if redactions == 0 {
		t.Error("nothing was redacted")
	}
}
