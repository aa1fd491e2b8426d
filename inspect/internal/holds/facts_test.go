package holds

import (
	"slices"
	"testing"
	"time"
)

func TestKindsOfDemand(t *testing.T) {
	type result struct{ any, certain, retries, persistent bool }
	for d, want := range map[Demand]result{
		{}:                         {},
		{Since: start}:             {},
		{LikelyWaiters: 1}:         {any: true},
		{Polled: true}:             {true, false, true, true},
		{Refused: 1}:               {true, true, false, false},
		{Refused: 3, AtOnce: true}: {true, true, false, false},
		{Refused: 2}:               {true, true, true, true},
		{Waiters: 1}:               {true, true, false, true},
		{Waiters: 1, Since: start}: {true, true, false, true},
		{Waiters: 1, Since: start.Add(time.Second)}: {true, true, false, false},
	} {
		if got := (result{d.Any(), d.Certain(), d.Retries(), d.Persistent(start.Add(LongWait))}); got != want {
			t.Errorf("%+v: %+v", d, got)
		}
	}
	if (Demand{Waiters: 1}).LongWait(start) {
		t.Error("a wait without a time is long")
	}
}

func TestTheMostWantedLockComesFirst(t *testing.T) {
	want := []Demand{{Refused: 31}, {Waiters: 3}, {Refused: 3}, {Refused: 1}, {LikelyWaiters: 2}, {Polled: true}, {}}
	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortFunc(got, Demand.Compare)
	if !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestWhenARenewalIsMissed(t *testing.T) {
	const s, m = time.Second, time.Minute
	ago := func(d time.Duration) time.Time { return start.Add(-d) }
	for name, c := range map[string]struct {
		Renewals
		want   Renewal
		period time.Duration
	}{
		"no TTL":                        {Renewals{NoTTL: true}, RenewalNotNeeded, 0},
		"an unknown TTL":                {Renewals{Quiet: m}, RenewalUnknown, 0},
		"two periods and a second":      {Renewals{Last: ago(21 * s), Period: 10 * s, TTL: m}, RenewalOnTime, 10 * s},
		"longer":                        {Renewals{Last: ago(22 * s), Period: 10 * s, TTL: m}, RenewalStopped, 10 * s},
		"one renewal":                   {Renewals{Last: ago(41 * s), TTL: m}, RenewalOnTime, 20 * s},
		"one new TTL of a constant":     {Renewals{Last: ago(42 * s), TTL: m, Constant: true}, RenewalStopped, 0},
		"a watchdog with a longer TTL":  {Renewals{Last: ago(30 * s), TTL: 2 * m, LibraryPeriod: 10 * s}, RenewalOnTime, 10 * s},
		"renewed at the last moment":    {Renewals{Last: ago(50 * s), Period: 10 * s, TTL: m, Late: true}, RenewalOnTime, 10 * s},
		"none in two thirds of the TTL": {Renewals{Quiet: 42 * s, TTL: m}, RenewalAbsent, 0},
		"none is due yet":               {Renewals{Quiet: 40 * s, TTL: m}, RenewalUnknown, 0},
		"none in a long TTL":            {Renewals{Quiet: 6 * m, TTL: time.Hour}, RenewalAbsent, 0},
		"none in dlock's long TTL":      {Renewals{Quiet: 6 * m, TTL: time.Hour, Own: true}, RenewalUnknown, 20 * m},
		"none by its library":           {Renewals{Quiet: 22 * s, TTL: time.Hour, LibraryPeriod: 10 * s}, RenewalAbsent, 10 * s},
	} {
		if h := c.Liveness(start); h.Renewal != c.want || h.Period != c.period {
			t.Errorf("%s: %+v", name, h)
		}
	}
}

func TestWhenAHolderIsAlive(t *testing.T) {
	for h, want := range map[Liveness]bool{
		{}:                       false,
		{Renewal: RenewalOnTime}: true,
		{Renewal: RenewalOnTime, RenewedByWaiters: true}: false,
		{Renewal: RenewalStopped, Connected: true}:       true,
		{WaitsFor: "lock:b"}:                             true,
	} {
		if h.Alive() != want {
			t.Errorf("%+v", h)
		}
	}
}

func TestTheTTLDatesAHoldOnlyIfNothingContradictsIt(t *testing.T) {
	const m = time.Minute
	mixed := &Group{Evidence: Evidence{MixedTTLs: true}}
	for name, c := range map[string]struct {
		group  *Group
		change func(*Running)
		dated  bool
	}{
		"the waiters' TTL":         {nil, func(*Running) {}, true},
		"a group without TTLs":     {new(Group), func(*Running) {}, true},
		"a group with several":     {mixed, func(*Running) {}, false},
		"waiters with several":     {nil, func(r *Running) { r.Refused.Mixed = true }, false},
		"several holders":          {nil, func(r *Running) { r.Shared = true }, false},
		"renewed":                  {nil, func(r *Running) { r.Renewed = true }, false},
		"no expiry":                {nil, func(r *Running) { r.Expiry = time.Time{} }, false},
		"free since then":          {nil, func(r *Running) { r.NotBefore = start.Add(-10 * m) }, false},
		"a newer token":            {nil, func(r *Running) { r.TokenMade = start.Add(-10 * m) }, false},
		"a token by another clock": {nil, func(r *Running) { r.TokenMade = start.Add(-20*m + 5*time.Second) }, true},
		"an older token":           {nil, func(r *Running) { r.TokenMade = start.Add(-30 * m) }, true},
	} {
		r := Running{Hold: Hold{Expiry: start.Add(40 * m), Refused: Attempts{TTL: time.Hour}}}
		c.change(&r)
		if v := Judge(c.group, r, start); v.Since.IsZero() == c.dated || v.Holder.Inferred != c.dated {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestAttemptsAreCountedOverThePiecesOfOneHold(t *testing.T) {
	for name, c := range map[string]struct {
		first Hold
		want  int
	}{
		"a gap":           {Hold{TokenHash: "a", Ending: Unknown}, 3},
		"a release":       {Hold{TokenHash: "a", Ending: Released}, 1},
		"another token":   {Hold{TokenHash: "b", Ending: Unknown}, 1},
		"a gap, constant": {Hold{TokenHash: "a", Ending: Unknown, Constant: true}, 1},
	} {
		trace, second := new(Log).NewTrace(), Hold{TokenHash: "a", Start: start.Add(time.Minute), Constant: c.first.Constant}
		c.first.Start, c.first.End = start, start.Add(time.Second)
		c.first.Refused.Add(start, time.Hour)
		c.first.Refused.Add(start, time.Hour)
		second.Refused.Add(second.Start, time.Hour)
		trace.Observe("lock:x", nil, c.first, c.first.End)
		trace.Observe("lock:x", nil, second, second.Start)
		if h, _, _ := trace.Traced("lock:x"); h.Refused.Count != c.want || h.Refused.Mixed || !h.Refused.Last.Equal(second.Start) {
			t.Errorf("%s: %+v", name, h.Refused)
		}
	}
}

func TestPollingOverrulesAnExpiryThatATraceOnlyInferred(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		traced    Hold
		polledEnd time.Duration
		want      Ending
	}{
		"stored long after":     {Hold{Ending: Expired}, 30 * s, Released},
		"seen to end a poll on": {Hold{Ending: Expired}, 11 * s, Expired},
		"a late release":        {Hold{Ending: Expired, LateRelease: start.Add(20 * s)}, 30 * s, Expired},
		"a constant":            {Hold{Ending: Expired, Constant: true}, 30 * s, Expired},
		"a deletion":            {Hold{Ending: Deleted}, 30 * s, Deleted},
	} {
		c.traced.TokenHash, c.traced.Start, c.traced.End = "a", start, start.Add(10*s)
		if h := c.traced.Merged(Hold{TokenHash: "a", Start: start, End: start.Add(c.polledEnd), Ending: Released}); h.Ending != c.want {
			t.Errorf("%s: %+v", name, h)
		}
	}
}

func TestAGroupWithMixedTTLsNeedsALongerStreak(t *testing.T) {
	for e, want := range map[Evidence]bool{
		{TTLStreak: 2}: false, {TTLStreak: 3}: true, {TTLStreak: 19, MixedTTLs: true}: false, {TTLStreak: 20, MixedTTLs: true}: true,
	} {
		e.StreakTTL = time.Hour
		if v := Judge(&Group{Evidence: e}, Running{Hold: Hold{Expiry: start.Add(time.Minute)}}, start); v.Since.IsZero() == want {
			t.Errorf("%+v: %+v", e, v)
		}
	}
}

func TestWhatKeepsARuleFromDeciding(t *testing.T) {
	const s, m = time.Second, time.Minute
	h := released(s, s, s) // with a TTL of an hour
	estimated := func(d Demand) func(*Running) {
		return func(r *Running) {
			r.StartSeen, r.Expiry, r.Refused.TTL, r.Demand = false, h.now.Add(40*m), time.Hour, d
		}
	}
	for name, c := range map[string]struct {
		age    time.Duration
		change func(*Running)
		stuck  bool
	}{
		"several holders":             {m, func(r *Running) { r.Shared = true }, false},
		"an estimate and one attempt": {0, estimated(Demand{Refused: 1}), false},
		"an estimate and retries":     {0, estimated(Demand{Refused: 2}), true},
		"a watchdog that has stopped": {0, func(r *Running) { r.Renewals.Last, r.Renewals.LibraryPeriod = h.now.Add(-m), 10*s }, true},
	} {
		if v := h.verdict(c.age, c.change); v.Stuck() != c.stuck {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestAHoldOutlivesATTLThatWasReadALittleLonger(t *testing.T) {
	const s = time.Second
	r := Running{Hold: Hold{Start: start.Add(-time.Minute), TTL: 31 * s, Expiry: start.Add(25 * s), Refused: Attempts{TTL: 30 * s}}}
	if v := Judge(nil, r, start); !v.Renewing() || !v.Holder.Inferred {
		t.Errorf("%+v", v)
	}
}
