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
		if Judge(&g, r, h.now).Overdue != c.overdue || AskOtherTTL(r.Refused, 24*time.Hour) != (c.asked > 0) {
			t.Errorf("%s: %+v", name, Judge(&g, r, h.now))
		}
	}
}
