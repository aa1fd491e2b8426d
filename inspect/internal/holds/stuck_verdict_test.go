package holds

import (
	"testing"
	"time"
)

func TestOnlyAnExpiringHoldThatIsNotRenewedHasNoNextVerdict(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		change      func(*Running)
		next, frees bool
	}{
		"it expires first": {func(r *Running) { r.Expiry = r.Start.Add(100 * s) }, false, false},
		"it is renewed":    {func(r *Running) { r.Expiry, r.Renewals.Last = r.Start.Add(40*s), r.Start.Add(9*s) }, true, false},
		"it has no TTL":    {func(r *Running) { r.Expiry, r.NoTTL = time.Time{}, true }, true, false},
		"it has a session": {func(r *Running) { r.Expiry = time.Time{} }, true, false},
		"it expires soon":  {func(r *Running) { r.Expiry = r.Start.Add(40 * s) }, false, true},
	} {
		v := released(2*s, 4*s, 3*s).verdict(10*s, func(r *Running) {
			c.change(r)
			r.TTL = max(0, r.Expiry.Sub(r.Start))
		})
		if v.Next.IsZero() == c.next || v.FreesItself != c.frees {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestOneReleaseOnAnotherConnectionShowsThatHoldersReconnect(t *testing.T) {
	for others, want := range []bool{true, false} {
		var g Group
		g.SameConnection = 9
		for range others {
			g.OtherConnection++
		}
		if g.keepsConnections() != want {
			t.Errorf("%d releases on another connection: want %v", others, want)
		}
	}
}

func TestAnAgeIsExactOnlyIfItsBoundsMeet(t *testing.T) {
	for age, want := range map[Age]bool{
		{}:                               false,
		{Latest: start}:                  false,
		{Earliest: start, Latest: start}: true,
		{Earliest: start, Latest: start.Add(time.Second)}: false,
	} {
		if age.Exact() != want {
			t.Errorf("%+v: want %v", age, want)
		}
	}
}

func TestASeenRenewalOutranksTheDefaultTTL(t *testing.T) {
	const m = time.Minute
	r := Running{Hold: Hold{Expiry: start.Add(9 * m)}}
	r.Renewals = Renewals{Last: start.Add(-m), TTL: 10 * m, LibraryPeriod: 5 * m, DefaultTTL: 25 * m}
	if h := r.liveness(nil, start); h.Renewal != RenewalOnTime || h.Assumed {
		t.Errorf("%+v", h)
	}
}

func TestAnAssumedStartIsOnlyAnEstimate(t *testing.T) {
	const s, assumed = time.Second, 11 * time.Hour
	for name, c := range map[string]struct {
		proven, asked time.Duration
		overdue       bool
	}{
		"no longer than the holds of its group": {s, 0, false},
		"it has outlasted them":                 {20 * s, 0, true},
		"its waiters ask for a shorter TTL":     {20 * s, 13 * time.Hour, false},
	} {
		h := released(2*s, 4*s, 3*s)
		r := Running{Hold: Hold{Start: h.now.Add(-c.proven), Expiry: h.now.Add(13*time.Hour - c.proven)}}
		r.AssumedStart, r.Refused.TTL = r.Start.Add(-assumed), c.asked
		g := *h.Group("lock:job:1")
		g.TTLStreak, g.MixedTTLs = 0, false
		if Judge(&g, r, h.now).Overdue != c.overdue || r.Refused.AskOtherTTL(24*time.Hour) != (c.asked > 0) {
			t.Errorf("%s: %+v", name, Judge(&g, r, h.now))
		}
	}
}

func TestWhenAHoldNeedsItsNextVerdict(t *testing.T) {
	const m = time.Minute
	jobs := released(10*m, 10*m, 10*m)
	deadWatchdog := func(r *Running) {
		r.Renewals.Last = r.Start
		r.Renewals.Period = 10 * time.Second
		r.Renewals.Own = true
	}
	persisted := func(r *Running) {
		r.Hold = Hold{Start: r.Start, NoTTL: true}
		r.Renewals = Renewals{NoTTL: true, LibraryPeriod: 5 * m, DefaultTTL: 25 * m}
	}
	alarmed := func(r *Running) {
		r.Alarmed = true
		r.Expiry = r.Start.Add(30*m + 30*time.Second)
	}
	for name, c := range map[string]struct {
		before *history
		age    time.Duration
		change func(*Running)
		want   time.Duration // zero for never
	}{
		"a job will be overdue long before its expiry":          {jobs, 5 * m, nil, 25 * m},
		"its watchdog has stopped, so it is stuck now":          {jobs, 5 * m, deadWatchdog, 0},
		"its alarm has ended, and is due again close to expiry": {jobs, 29 * m, alarmed, m},
		"a client waits for the first job of its kind":          {released(), 0, awaited, MinStuck},
		"no client wants the first job of its kind":             {released(), 0, nil, 0},
		"an operator has removed the TTL of a watchdog's lock":  {released(), m, persisted, 0},
	} {
		v := c.before.verdict(c.age, c.change)
		got := max(0, v.Next.Sub(c.before.now))
		if got != c.want {
			t.Errorf("%s: in %v, want %v", name, got, c.want)
		}
	}
}

func TestWhenAClosedConnectionIsTheReasonForAnAlarm(t *testing.T) {
	const m = time.Minute
	jobs := counted(9, 0, Evidence{SameConnection: 9, Longest: 10 * m, LongestAt: start})
	for name, c := range map[string]struct {
		age                   time.Duration
		connection            Connection
		lastRenewal           time.Time
		overdue, byConnection bool
	}{
		"a worker is still connected":          {age: 2 * m},
		"a worker has crashed":                 {age: 2 * m, connection: Closed, overdue: true, byConnection: true},
		"a worker has reconnected, and renews": {age: 2 * m, connection: Closed, lastRenewal: second(-5)},
		"a crashed job is overdue in any case": {age: 40 * m, connection: Closed, overdue: true},
	} {
		h := Hold{Start: start.Add(-c.age), Expiry: start.Add(time.Hour), Connection: c.connection}
		v := Judge(jobs, Running{Hold: h, Renewals: Renewals{Last: c.lastRenewal}}, start)
		if v.Overdue != c.overdue || v.ByConnection != c.byConnection {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestWhenAWantedHoldIsOverdueAsSoonAsItIsFound(t *testing.T) {
	h := released(time.Second, time.Second, time.Second) // with a TTL of an hour
	for name, c := range map[string]struct {
		firstSeen time.Time
		asked     time.Duration
		want      bool
	}{
		"its waiters ask for the usual TTL":          {h.now, time.Hour, true},
		"they do, and nothing else shows its age":    {time.Time{}, time.Hour, true},
		"without a trace, it may have a shorter TTL": {h.now, 0, false},
	} {
		found := Hold{Start: c.firstSeen, Expiry: h.now.Add(40 * time.Minute), Refused: Attempts{TTL: c.asked}}
		v := Judge(h.group(), Running{Hold: found, Demand: Demand{Polled: true}}, h.now)
		if v.Overdue != c.want {
			t.Errorf("%s: %+v", name, v)
		}
	}
}

func TestForHowLongMeasuredWaitsApply(t *testing.T) {
	for name, c := range map[string]struct {
		at   time.Time
		want bool
	}{
		"between two samples of a busy server": {second(-20), true},
		"a minute after the trace was stopped": {second(-60), false},
		"without a trace":                      {time.Time{}, false},
	} {
		waits := Contention{At: c.at}
		if waits.Current(start) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
