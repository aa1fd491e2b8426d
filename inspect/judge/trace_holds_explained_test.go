package judge

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
)

func TestAnExplainedExpiryIsNoSuspect(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	for name, c := range map[string]struct {
		group    *Group
		failover holds.FailoverEffect
		want     bool
	}{
		"no explanation":                       {want: true},
		"its group usually expires":            {group: &Group{Endings: Endings{Released: 1, Expired: 1000}}},
		"a failover may have lost its release": {failover: holds.CutOff},
	} {
		expired := holds.Hold{Ending: holds.Expired, End: now, Failover: c.failover}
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
