package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestReportedHoldTimesMakeNoLockOverdueForARelease(t *testing.T) {
	g := new(Group)
	g.Released = 20
	l := heldBy(randomToken, copyWith(randomToken, inAMinute))
	l.Findings = []Finding{{ID: evidence.FindingOverdue}}
	l.HeldSince = plannedAt.Add(-time.Hour)
	for _, isReported := range []bool{false, true} {
		g.Reported = isReported
		if l.ProvenOverdue(g, plannedAt) == isReported {
			t.Errorf("reported: %t, and proven: %[1]t", isReported)
		}
	}
	for ownLimit, want := range map[time.Duration]bool{time.Minute: true, 2 * time.Hour: false} {
		g.OwnLimit = ownLimit
		if l.ProvenOverdue(g, plannedAt) != want {
			t.Errorf("with this machine's limit of %v, overdue is not %t", ownLimit, want)
		}
	}
}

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

func TestPollsDoNotProveTheAgeOfANonUniqueValue(t *testing.T) {
	g := new(Group)
	g.Released, g.Longest, g.LongestAt = 20, time.Minute, plannedAt
	for name, c := range map[string]struct {
		token   string
		expiry  evidence.Expiry
		idle    time.Duration
		renewed time.Time
		want    bool
	}{
		"unique":           {token: randomToken, expiry: noTTL, want: true},
		"no TTL":           {token: "1", expiry: noTTL},
		"no TTL, but idle": {token: "locked", expiry: noTTL, idle: time.Hour},
		"the same TTL":     {token: "1", expiry: inAMinute, idle: time.Hour, want: true},
		"it is accessed":   {token: "1", expiry: inAMinute},
		"a new TTL":        {token: "1", expiry: inAMinute, idle: time.Hour, renewed: plannedAt.Add(-5 * time.Second)},
	} {
		l := heldBy(c.token, copyWith(c.token, c.expiry))
		l.Findings, l.Expiry = []Finding{{ID: evidence.FindingOverdue}}, c.expiry
		l.HeldSince, l.LastRenewal, l.Idle = plannedAt.Add(-time.Hour), c.renewed, evidence.Known(c.idle)
		if l.ProvenOverdue(g, plannedAt) != c.want {
			t.Errorf("%s: overdue is not %v", name, c.want)
		}
	}
}
