package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

func TestTheTimeInAValueOnlyBoundsTheAge(t *testing.T) {
	now := time.Unix(1796118050, 0)
	for _, c := range []struct {
		made, seen time.Duration
		noTTL      bool
		stuck      bool
		unknown    bool // the quorum, while a node still has the token
		want, held string
	}{
		{made: 5 * time.Minute, want: "≤5m", held: "for at most 5m00s"},
		{made: 22 * time.Second, seen: time.Millisecond, want: "≤22", held: "for at most 22s"},
		{made: 22 * time.Second, seen: time.Second, want: "≤22", held: "for 1s to 22s"},
		{made: 22 * time.Second, seen: 20 * time.Second, want: "≤22", held: "for 20s to 22s"},
		{made: 22 * time.Second, seen: 2 * time.Second, unknown: true, want: "≤22", held: "for 2s to 22s"},
		{made: 22 * time.Second, seen: 30 * time.Second, want: "≥30", held: "for at least 30s"},
		{made: 22 * time.Second, seen: 20 * time.Second, stuck: true, want: "≥20", held: "for at least 20s"},
		{made: 60 * 24 * time.Hour, want: "?", held: "for an unknown time"},
		{made: 60 * 24 * time.Hour, seen: time.Millisecond, want: "?", held: "for an unknown time"},
		{made: 60 * 24 * time.Hour, noTTL: true, want: "≤60d", held: "for at most 60d0h"},
		{made: -time.Hour, want: "?", held: "for an unknown time"},
	} {
		o := inspect.Owner{Token: "13977d68ed5711f184b402fc00000001", Since: now.Add(-c.made), Holds: true}
		l := &inspect.Lock{State: inspect.Held, Library: "redis-py", Owners: []inspect.Owner{o}, Expiry: evidence.Expiry{Never: c.noTTL}}
		if c.seen > 0 {
			l.HeldSince, l.HeldIsMinimum = now.Add(-c.seen), true
		}
		if c.stuck {
			l.Flags = []inspect.Flag{inspect.Stuck}
		}
		if c.unknown {
			l.State = inspect.Unknown
		}
		if got := Held(l, now); string(got) != c.held {
			t.Errorf("%+v: held %s", c, got)
		}
		for _, got := range []text.Safe{lockdesc.AgeOf(l, now).HeldFor(Voice{}.format()), lockdesc.AgeOf(l, now).Cell(Voice{Live: true}.format())} {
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

func TestAnEstimateWithinTheBoundOfAValueIsTheAge(t *testing.T) {
	now := time.Unix(1796118050, 0)
	owner := inspect.Owner{Token: "13977d68ed5711f184b402fc00000001", Since: now.Add(-11 * time.Minute), Holds: true}
	for estimate, want := range map[time.Duration]string{
		10 * time.Minute:             "for about 10m00s",
		11*time.Minute + time.Second: "for about 11m00s",
		time.Hour:                    "for at most 11m00s",
	} {
		l := &inspect.Lock{State: inspect.Held, Library: "redis-py", Owners: []inspect.Owner{owner}}
		l.EstimatedSince = now.Add(-estimate)
		piped := string(lockdesc.AgeOf(l, now).HeldFor(Voice{}.format()))
		if !strings.HasPrefix(string(Held(l, now)), want) || !strings.HasPrefix(piped, "≤11m") {
			t.Errorf("%v: held %s, piped as %s", estimate, Held(l, now), piped)
		}
	}
}
