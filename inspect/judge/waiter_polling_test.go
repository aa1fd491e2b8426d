package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

const plainToken = "7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d"

func TestUnrenewedLockWithWaitersIsBlocking(t *testing.T) {
	const s, m = time.Second, time.Minute
	for name, c := range map[string]struct {
		ttl, renew time.Duration
		polled     bool
		// from and to are when the status is BLOCKING?.
		from, to time.Duration
	}{
		"a dead holder":            {ttl: 9 * m, polled: true, from: 45 * s, to: 8 * m},
		"no waiters":               {ttl: 9 * m},
		"a short TTL":              {ttl: 80 * s, polled: true},
		"a leader":                 {ttl: 90 * s, renew: 30 * s, polled: true},
		"a leader with a long TTL": {ttl: 9 * m, renew: 3 * m, polled: true, from: 45 * s, to: 3 * m},
	} {
		st := newStage(t, 1, Rules{StuckAfter: 10 * m})
		for at := time.Duration(0); at < 8*m && (c.renew > 0 || at < c.ttl); at += s {
			l, _ := st.step(func(now time.Time) evidence.Sample {
				left := c.ttl - at
				if c.renew > 0 {
					left = c.ttl - at%c.renew
				}
				one := has(plainToken, left)(now)
				one.IdleAsked, one.Touched = c.polled, one.Asked
				return one
			})
			want := at >= c.from && at < c.to
			if got := l.Status(); (got == Status{StatusBlocking, true}) != want || got.Problem() != want {
				t.Fatalf("%s: %v after %v", name, got, at)
			}
			if l.Is(WordBlocking, st.now) || l.Is(string(Stuck), st.now) || l.Is(WordSilent, st.now) {
				t.Fatalf("%s: --fail-on would count it after %v", name, at)
			}
		}
	}
}

func TestConfirmedWaitersMakeALock(t *testing.T) {
	now := time.Now()
	for certain, want := range map[bool]Status{false: {Name: StatusPerhaps}, true: {StatusBlocking, true}} {
		l := &Lock{
			State: Held, Flags: []Flag{Perhaps}, Findings: []Finding{{ID: "perhaps", Severity: Low}},
			Expiry: evidence.Expiry{Never: true}, HeldSince: now.Add(-time.Minute), Owners: []Owner{{Token: plainToken, Holds: true}},
		}
		got := l.WithTraceResult(TraceResult{At: now, Waiters: []TracedClient{{Certain: certain, Count: 3}}})
		if got.Status() != want || got.Has(NoExpiry) != certain || got.hasFinding("perhaps") == certain || got.IsCertainWithoutGlob() {
			t.Errorf("certain %v: %v, %v, %v", certain, got.Status(), got.Flags, got.Findings)
		}
		if !slices.Equal(l.Flags, []Flag{Perhaps}) || !slices.Equal(findingIDs(*l), []string{"perhaps"}) {
			t.Errorf("the original has changed: %+v", l)
		}
	}
}

func TestANodeThatLacksTheLockDegradesItWhateverTheCause(t *testing.T) {
	for _, restarted := range []bool{true, false} {
		s, a := newStage(t, 3, Rules{}), func(left time.Duration) says { return has(plainToken, left*time.Second) }
		s.step(all(3, a(60))...)
		s.step(all(3, a(59))...)
		if restarted {
			s.track.Away("n3", s.now.Add(time.Second/2))
		}
		l, _ := s.step(a(58), a(58), free)
		if _, found := bareQuorum([]*Lock{&l}); l.Status().Name != StatusDegraded || !l.Has(Degraded) || !found {
			t.Errorf("restarted %v: %v, %v", restarted, l.Status(), l.Flags)
		}
	}
}

func TestOnAFullCacheOnlyLongHoldsArePossiblyEvicted(t *testing.T) {
	for held, want := range map[int]bool{5: false, 70: true} {
		s := newStage(t, 1, Rules{})
		for n := range held + 1 {
			s.track.Counted("n1", &evidence.Facts{At: s.now, Evicted: evidence.Known(int64(1 + n)), EvictedAt: s.now.Add(time.Second)})
			if n < held {
				s.step(has(plainToken, time.Hour-time.Duration(n)*time.Second))
			} else {
				s.step(free)
			}
		}
		if l, _ := s.step(free); l.Status().Problem() != want {
			t.Errorf("held for %ds: %v", held, l.Status())
		}
	}
}

func TestALockThatOnlyItsWaitersExtendIsBlocking(t *testing.T) {
	now := time.Unix(1e9, 0)
	for name, c := range map[string]struct {
		age     time.Duration
		finding string
		holder  TracedClient
		want    bool
	}{
		"a dead holder": {age: time.Minute, finding: "foreign-renewal", want: true},
		"one that died in a trace": {
			age: time.Minute, finding: "foreign-renewal", holder: TracedClient{Token: plainToken, At: now.Add(-time.Minute)}, want: true,
		},
		"a holder that renews":   {age: time.Minute, finding: "foreign-renewal", holder: TracedClient{Token: plainToken, At: now}},
		"a short hold":           {age: 20 * time.Second, finding: "foreign-renewal"},
		"waiters that only poll": {age: time.Minute, finding: "busy-polling"},
	} {
		l := &Lock{
			State: Held, Owners: []Owner{{Token: plainToken, Holds: true}}, HeldSince: now.Add(-c.age), LastRenewal: now,
			Findings: []Finding{{ID: c.finding, Severity: High}},
		}
		l = l.WithTraceResult(TraceResult{At: now, Holders: []TracedClient{c.holder}, Waiters: []TracedClient{{Certain: true, Count: 1}}})
		if got := l.Status(); (got == Status{StatusBlocking, true}) != c.want || l.Blocking() {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAnIdleTimeThatOnlyWritesResetShowsNoWaiters(t *testing.T) {
	for policy, showsWaiters := range map[string]bool{"noeviction": true, "volatile-lru": true, "volatile-lrm": false, "allkeys-lrm": false} {
		s := newStage(t, 1, Rules{})
		s.nodes[0].Eviction = policy
		l, _ := s.step(polledWith(firstToken, time.Hour))
		if !l.Idle.Known || (l.Demand().Sight == holds.SightIdleTime) != showsWaiters {
			t.Errorf("%s: idle %v, %+v", policy, l.Idle, l.Demand())
		}
	}
}
