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
	l = l.SeenFrom(plannedAt.Add(-time.Hour))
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
		l = l.SeenFrom(plannedAt.Add(-seen))
		l.EstimatedSince = plannedAt.Add(-time.Hour)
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
		"unique":           {token: randomToken, expiry: inAMinute, want: true},
		"unique, no TTL":   {token: randomToken, expiry: noTTL, idle: time.Hour},
		"no TTL":           {token: "1", expiry: noTTL},
		"no TTL, but idle": {token: "locked", expiry: noTTL, idle: time.Hour},
		"the same TTL":     {token: "1", expiry: inAMinute, idle: time.Hour, want: true},
		"it is accessed":   {token: "1", expiry: inAMinute},
		"a new TTL":        {token: "1", expiry: inAMinute, idle: time.Hour, renewed: plannedAt.Add(-5 * time.Second)},
	} {
		l := heldBy(c.token, copyWith(c.token, c.expiry))
		l.Findings, l.Expiry = []Finding{{ID: evidence.FindingOverdue}}, c.expiry
		l = l.SeenFrom(plannedAt.Add(-time.Hour))
		l.LastRenewal, l.Idle = c.renewed, evidence.Known(c.idle)
		if l.ProvenOverdue(g, plannedAt) != c.want {
			t.Errorf("%s: overdue is not %v", name, c.want)
		}
	}
}

func TestWhatProvesAnAge(t *testing.T) {
	since := plannedAt.Add(-time.Hour)
	withoutSource := func(l Lock, since time.Time) Lock {
		l.HeldSince = since
		return l
	}
	for name, c := range map[string]struct {
		token    string
		expiry   evidence.Expiry
		withAge  func(Lock, time.Time) Lock
		isProven bool
	}{
		"a sighting":                  {randomToken, inAMinute, Lock.SeenFrom, true},
		"an age without a source":     {randomToken, inAMinute, withoutSource, false},
		"a sighting without a TTL":    {randomToken, noTTL, Lock.SeenFrom, false},
		"a watch without a TTL":       {randomToken, noTTL, Lock.WatchedSince, true},
		"a sighting of a constant":    {"1", inAMinute, Lock.SeenFrom, false},
		"a watch of a constant":       {"1", inAMinute, Lock.WatchedSince, true},
		"the same, and it has no TTL": {"1", noTTL, Lock.WatchedSince, true},
	} {
		l := heldBy(c.token, copyWith(c.token, c.expiry))
		l.Type = "string"
		l.Expiry = c.expiry
		l.Idle = evidence.Known(time.Hour)
		age := new(c.withAge(l, since)).ProvenAge(plannedAt)
		if age.Known != c.isProven || (age.AtLeast == time.Hour) != c.isProven {
			t.Errorf("%s: %+v", name, age)
		}
	}
}

func TestAnAccessMayHaveBeenANewHolderOfAConstantWithoutATTL(t *testing.T) {
	for name, c := range map[string]struct {
		token    string
		expiry   evidence.Expiry
		idle     time.Duration
		keepsAge bool
	}{
		"accessed":       {"1", noTTL, 0, false},
		"left alone":     {"1", noTTL, time.Hour, true},
		"the same TTL":   {"1", inAMinute, 0, true},
		"a unique token": {randomToken, noTTL, 0, true},
	} {
		l := heldBy(c.token, copyWith(c.token, c.expiry)).SeenFrom(plannedAt.Add(-time.Hour))
		l.Expiry = c.expiry
		l.Idle = evidence.Known(c.idle)
		if l.WithoutEarlierHolders(plannedAt).HeldSince.IsZero() == c.keepsAge {
			t.Errorf("%s: the age is kept: %t", name, !c.keepsAge)
		}
	}
}

// A file stores an age but not where it came from, so no watch has ruled out a later hold.
func TestAnAgeWithoutASourceIsNoProof(t *testing.T) {
	for name, l := range map[string]Lock{
		"unique":           heldBy(randomToken, copyWith(randomToken, inAMinute)),
		"unique, no TTL":   heldBy(randomToken, copyWith(randomToken, noTTL)),
		"constant":         heldBy("1", copyWith("1", inAMinute)),
		"constant, no TTL": heldBy("1", copyWith("1", noTTL)),
	} {
		l.Expiry = l.Owners[0].Expiry
		l.HeldSince = plannedAt.Add(-time.Hour)
		age := l.ProvenAge(plannedAt)
		if age.Known || age.AtLeast > 0 || age.Doubt == "" {
			t.Errorf("%s: the proven age is %+v", name, age)
		}

		watched := l.WatchedSince(l.HeldSince)
		age = watched.ProvenAge(plannedAt)
		if age.AtLeast != time.Hour || age.Doubt != "" {
			t.Errorf("%s: after a watch, the proven age is %+v", name, age)
		}
	}
}
