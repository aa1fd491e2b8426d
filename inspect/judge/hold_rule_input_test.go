package judge

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

func TestWhenATokensTimeBoundsTheAge(t *testing.T) {
	const s, h = time.Second, time.Hour
	made := func(ago time.Duration) change {
		return func(sc *scene) {
			sc.Library, sc.Owners[0].Token, sc.Owners[0].Since = "redis-py", "4a7b8c002c2911ea8000020000000001", before(ago)
		}
	}
	unknown := func(sc *scene) { sc.State = Unknown }
	for name, c := range map[string]struct {
		changes []change
		bounded bool
	}{
		"a recent token":              {[]change{made(20 * s)}, true},
		"older than the proven age":   {[]change{made(20 * s), heldAtLeast(5 * s)}, true},
		"newer than the proven age":   {[]change{made(5 * s), heldAtLeast(20 * s)}, false},
		"made in the future":          {[]change{made(-5 * s)}, false},
		"a stuck lock":                {[]change{made(2 * h), heldAtLeast(h), withoutTTL}, false},
		"very old, under a TTL":       {[]change{made(dialect.LeaseMost + h)}, false},
		"very old, without a TTL":     {[]change{made(dialect.LeaseMost + h), withoutTTL}, true},
		"an outage":                   {[]change{made(20 * s), unknown}, false},
		"an outage, and still stored": {[]change{made(20 * s), unknown, heldAtLeast(5 * s)}, true},
		"a time of another kind":      {[]change{func(sc *scene) { sc.Owners[0].Since = before(20 * s) }}, false},
	} {
		l, _ := assessed(c.changes...)
		if age := l.Age(assessedAt); age.Earliest.IsZero() == c.bounded {
			t.Errorf("%s: %+v", name, age)
		}
	}
}

func TestWhatATraceShowsOfTheHoldersConnection(t *testing.T) {
	closedInRecord := func(s *scene) { s.observed.traced.Connection = holds.Closed }
	for name, c := range map[string]struct {
		changes                 []change
		connected, disconnected bool
	}{
		"no trace":                  {nil, false, false},
		"open":                      {[]change{tracedHolder(false)}, true, false},
		"closed":                    {[]change{tracedHolder(true)}, false, true},
		"closed in an older sample": {[]change{closedInRecord}, false, true},
		"that, and a new one":       {[]change{closedInRecord, tracedHolder(false)}, true, false},
		"a session that waits":      {[]change{withFinding(evidence.FindingHolderWaits)}, true, false},
		"one that awaits a standby": {[]change{withFinding(evidence.FindingSyncStandby)}, true, false},
	} {
		if _, a := assessed(c.changes...); a.Holder.Connected != c.connected || a.Holder.Disconnected != c.disconnected {
			t.Errorf("%s: %+v", name, a.Holder)
		}
	}
}

func TestWaitersFromATraceAreNotQueued(t *testing.T) {
	l, _ := assessed(heldAtLeast(5 * time.Second))
	for certain, want := range map[bool]holds.Demand{true: {Waiters: 2, Sight: holds.SightAll}, false: {LikelyWaiters: 2, Sight: holds.SightAll}} {
		if d := l.WithTraceResult(TraceResult{At: assessedAt, Waiters: []TracedClient{{Certain: certain, Count: 2}}}).Demand(); d != want {
			t.Errorf("%+v", d)
		}
	}
}

func TestAQueueCountsOnlyWhileItsSampleApplies(t *testing.T) {
	_, a := assessed(gone, func(s *scene) { s.Traced = &Traced{Waits: []TracedWait{{Count: holds.MinConvoy}}} })
	if a.Suspect() {
		t.Errorf("%+v", a)
	}
}

func TestOnlyTheQueueOfDlocksOwnLockRulesOutALeader(t *testing.T) {
	now := time.Now()
	for library, want := range map[string]bool{dialect.Dlock: true, "redisson": false} {
		l := Lock{State: Held, Library: library, Waiters: evidence.Known(2)}
		if got := l.running(l.Demand(), now).QueuesJobs; got != want {
			t.Errorf("%s: QueuesJobs is %v", library, got)
		}
	}
}
