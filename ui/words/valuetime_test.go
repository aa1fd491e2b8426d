package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/text"
)

func TestTheTimeInAValueOnlyBoundsTheAge(t *testing.T) {
	now := time.Unix(1796118050, 0)
	for _, c := range []struct {
		made, seen time.Duration
		noTTL      bool
		want       string
	}{
		{made: 5 * time.Minute, want: "≤5m"},
		{made: 5 * time.Minute, seen: time.Second, want: "≤5m"},
		{made: 5 * time.Minute, seen: 4 * time.Minute, want: "≥4m"},
		{made: 60 * 24 * time.Hour, want: "?"},
		{made: 60 * 24 * time.Hour, noTTL: true, want: "≤60d"},
		{made: -time.Hour, want: "?"},
	} {
		o := inspect.Owner{Token: "13977d68ed5711f184b402fc00000001", Since: now.Add(-c.made), Holds: true}
		l := &inspect.Lock{State: inspect.Held, Library: "redis-py", Owners: []inspect.Owner{o}, Expiry: evidence.Expiry{Never: c.noTTL}}
		if c.seen > 0 {
			l.HeldSince, l.HeldIsMinimum = now.Add(-c.seen), true
		}
		for _, got := range []text.Safe{Voice{}.HeldFor(l, now), Voice{Live: true}.HeldSteady(l, now)} {
			if !strings.HasPrefix(string(got), c.want) {
				t.Errorf("%+v: %s", c, got)
			}
		}
		facts := string(Join(", ", OwnerFacts(l, &o, now)...))
		if !strings.Contains(facts, "token generated") || c.made > 0 && !strings.Contains(facts, "MAC address 02:fc:00:00:00:01") {
			t.Errorf("%+v: %s", c, facts)
		}
	}
}
