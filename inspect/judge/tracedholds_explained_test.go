package judge

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
)

func TestAnExplainedExpiryIsNoSuspect(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	for name, c := range map[string]struct {
		group         *Group
		spansFailover bool
		want          bool
	}{
		"no explanation":                       {want: true},
		"its group usually expires":            {group: &Group{Endings: Endings{Released: 1, Expired: 1000}}},
		"a failover may have lost its release": {spansFailover: true},
	} {
		expired := holds.Hold{Ending: holds.Expired, End: now, SpansFailover: c.spansFailover}
		expired.Refused.Count = 40
		expired.Refused.First = now.Add(-5 * time.Second)
		expired.Refused.Last = now
		traced := []TracedHold{{Ending: holds.Released, End: now.Add(-time.Minute)}, NewTracedHold(expired, c.group)}
		l := &Lock{ID: ID{Key: "lock.stock"}, State: Expired, Traced: &Traced{Holds: traced}}
		a := l.Assess(c.group, now)
		if a.ExpiredWanted != c.want {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

func TestACallerMaySetEitherFieldForAFailover(t *testing.T) {
	for name, h := range map[string]holds.Hold{
		"Failover":      {Ending: holds.Expired, Renewed: true, Failover: holds.CutOff},
		"SpansFailover": {Ending: holds.Expired, Renewed: true, SpansFailover: true},
	} {
		if !ExpiryIsRefuted(new(HoldLog), "lock:leader", h) || NewTracedHold(h, nil).Unreleased {
			t.Errorf("%s does not excuse the expiry", name)
		}
	}
}
