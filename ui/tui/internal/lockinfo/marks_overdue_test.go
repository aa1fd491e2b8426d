package lockinfo

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestAMarkForBeingOverdueDoesNotPassToTheNextHold(t *testing.T) {
	now := time.Now()
	holdOf := func(key string, findings ...inspect.Finding) *inspect.Lock {
		return new(inspect.Lock{
			ID: inspect.ID{Key: key}, State: inspect.Held, Expiry: inspect.Expiry{At: now.Add(time.Hour)},
			Owners: []inspect.Owner{{Token: "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", Holds: true}}, Findings: findings,
		}.SeenFrom(now.Add(-time.Hour)))
	}
	overdue := inspect.Finding{ID: evidence.FindingOverdue}
	s := &inspect.Snapshot{At: now, Locks: []*inspect.Lock{holdOf("stuck", overdue), holdOf("taken", overdue), holdOf("by hand")}}
	var group, marks Marks
	for _, l := range s.Locks {
		group.AddOverdue(s, l)
	}
	marks.Join(group)
	marks.Add(s.Locks[2])
	s.Locks[1] = holdOf("taken")
	marks.Prune(s)
	if marks.Len() != 2 || marks.Has(s.Locks[1].ID) {
		t.Errorf("marked: %v", marks.Tokens)
	}
}
