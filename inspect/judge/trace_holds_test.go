package judge

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
)

func TestAHoldThatExpiresWhileClientsKeepTryingIsASuspect(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	ago := func(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }
	expired := func(firstTried, lastTried, end int) TracedHold {
		return TracedHold{Ending: holds.Expired, End: ago(end), Refused: 40, FirstRefused: ago(firstTried), LastRefused: ago(lastTried)}
	}
	released := TracedHold{Ending: holds.Released, End: ago(1)}
	for name, c := range map[string]struct {
		holds []TracedHold
		want  bool
	}{
		"a lock whose other holds are released": {[]TracedHold{expired(10, 5, 5), released}, true},
		"a throttle":                            {[]TracedHold{expired(10, 5, 5), expired(5, 0, 0)}, false},
		"attempts at one instant":               {[]TracedHold{expired(10, 10, 5), released}, false},
		"clients that gave up early":            {[]TracedHold{expired(30, 28, 5), released}, false},
		"minutes ago":                           {[]TracedHold{expired(130, 125, 125), released}, false},
		"only releases":                         {[]TracedHold{released}, false},
	} {
		l := &Lock{ID: ID{Key: "lock.stock"}, State: Expired, Traced: &Traced{Holds: c.holds}}
		a := l.Assess(nil, now)
		if a.ExpiredWanted != c.want || a.Suspect() != c.want || a.Status.Problem() {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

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
