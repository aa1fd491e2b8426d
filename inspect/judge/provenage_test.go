package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestOnlyAProvenAgeMakesALockOverdueForARelease(t *testing.T) {
	g := new(Group)
	g.Released, g.Longest, g.LongestAt = 20, time.Minute, plannedAt
	for seen, want := range map[time.Duration]bool{time.Second: false, 2 * time.Minute: false, 30 * time.Minute: true} {
		l := heldBy(randomToken, copyWith(randomToken, inAMinute))
		l.Findings = []Finding{{ID: evidence.FindingOverdue}}
		l.EstimatedSince, l.HeldSince, l.HeldIsMinimum = plannedAt.Add(-time.Hour), plannedAt.Add(-seen), true
		if l.ProvenOverdue(g, plannedAt) != want {
			t.Errorf("seen for %v: overdue is not %v", seen, want)
		}
		age := new(l.WithoutEstimates(plannedAt)).Age(plannedAt)
		if plannedAt.Sub(age.Since()) != seen {
			t.Errorf("seen for %v: a prompt shows %+v", seen, age)
		}
	}
}
