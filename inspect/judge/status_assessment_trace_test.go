package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

func TestWhatATraceAddsToAnAssessment(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	usual := &Group{P50: time.Second}
	usual.Released, usual.Longest, usual.LongestAt = 20, time.Second, now
	heldFor := func(age time.Duration) *Lock {
		return &Lock{
			State: Held, Owners: []Owner{{Token: "token", Holds: true}}, HeldSince: now.Add(-age),
			Expiry: evidence.Expiry{At: now.Add(time.Hour)}, FullTTL: time.Hour + age, TraceResult: &TraceResult{At: now, Acquisitions: 9},
		}
	}
	queue := func(clients int, waited time.Duration) *Lock {
		l := heldFor(time.Second / 2)
		l.Traced = &Traced{Waits: []TracedWait{{Addr: "10.0.0.1:1", First: now.Add(-waited), Last: now, Count: clients}}}
		return l
	}
	for name, c := range map[string]struct {
		lock *Lock
		want Conclusion
	}{
		"a short queue":      {queue(holds.MinConvoy-1, time.Second), SeemsHealthy},
		"a long queue":       {queue(holds.MinConvoy, time.Second), SeemsSuspect},
		"a long wait":        {queue(1, LongWait), SeemsHealthy},
		"no confirmed waits": {queue(0, LongWait), SeemsHealthy},
	} {
		a := c.lock.Assess(usual, now)
		if a.Conclusion != c.want || a.Demand.Hosts != 1 {
			t.Errorf("%s: %+v", name, a)
		}
	}

	triedOnce := heldFor(20 * time.Second)
	triedOnce.TraceResult = &TraceResult{At: now, FailedAttempts: 1}
	a := triedOnce.Assess(nil, now)
	if a.Demand.Refused != 1 || !a.Suspect() {
		t.Errorf("an attempt from before the first read: %+v", a)
	}

	renewed := heldFor(20 * time.Second)
	renewed.Refused, renewed.Renewals, renewed.LastRenewal, renewed.RenewalPeriod = 5, 2, now.Add(-time.Second), 5*time.Second
	alone, inGroup := renewed.Assess(nil, now).Due, renewed.Assess(usual, now).Due
	if !alone.IsZero() || !inGroup.Equal(renewed.HeldSince.Add(holds.MinStuck)) {
		t.Errorf("a holder that renews is due at %v, and with history at %v", alone, inGroup)
	}
}

func TestDataThatClientsKeepTryingIsOnlyASuspect(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	waiter := []TracedClient{{Addr: "10.0.0.1:1", Certain: true, Count: 1}}
	for _, c := range []struct {
		key    string
		traced TraceResult
		want   bool
	}{
		{"shop.invoices", TraceResult{FailedAttempts: 9, Waiters: waiter}, true},
		{"shop.invoices", TraceResult{FailedAttempts: 1}, true},
		{"shop.invoices", TraceResult{}, false},
		{"shop.invoices", TraceResult{FailedAttempts: 9, Acquisitions: 1}, false},
		{"cache:invoices", TraceResult{FailedAttempts: 9, Waiters: waiter}, false},
	} {
		data := &Lock{
			ID: ID{Key: c.key}, State: Held, Flags: []Flag{Data}, Owners: []Owner{{Token: "1", Holds: true}},
			Expiry: evidence.Expiry{Never: true}, HeldSince: now.Add(-time.Hour), HeldIsMinimum: true,
		}
		c.traced.At = now
		a := data.WithTraceResult(c.traced).Assess(nil, now)
		if a.Suspect() != c.want || a.Status.Problem() || !data.Has(Data) {
			t.Errorf("%s, %+v: %+v", c.key, c.traced, a)
		}
	}
}

func TestFailedAttemptsCountOnlyWhileTheHoldLasts(t *testing.T) {
	tried := func(s *scene) { s.TraceResult = &TraceResult{FailedAttempts: 3} }
	_, held := assessed(tried)
	_, ended := assessed(tried, gone)
	if held.Demand.Refused != 3 || ended.Demand.Refused != 0 {
		t.Errorf("%d attempts while it is held, and %d after its end", held.Demand.Refused, ended.Demand.Refused)
	}
}

func TestAMissedRenewalOutweighsAnEarlierTrace(t *testing.T) {
	for tracedAgo, want := range map[time.Duration]Conclusion{time.Minute: SeemsAbandoned, time.Second: SeemsHung} {
		traced := func(s *scene) {
			s.TraceResult = &TraceResult{At: before(tracedAgo), Holders: []TracedClient{{Token: "t"}}}
		}
		_, a := assessed(usually(time.Second, time.Hour), acquired(5*time.Minute), renewedAgo(26*time.Second, 10*time.Second), traced)
		if a.Conclusion != want {
			t.Errorf("traced %v ago: %+v", tracedAgo, a)
		}
	}
}

func TestAnAlarmThatOnlyATraceShowsIsNotRefutedByItsEnd(t *testing.T) {
	for want, waits := range map[string]holds.Contention{
		"convoy not observed any more; no recent trace":    {Waiters: 9, Wait: 5 * time.Second, Hold: time.Second / 10, Rate: 10},
		"blocking? not observed any more; no recent trace": {Waiters: 1},
	} {
		s := newServer(t, true, false)
		s.attempt(1, "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", time.Hour)
		if !waits.Convoy() {
			s.wait(holds.MinStuck)
		}
		waits.At = s.now
		s.log.NewTrace().Contended("lock:x", waits)
		s.wait(holds.ContentionLasts + time.Second)
		last := s.track.eventLog.events[len(s.track.eventLog.events)-1]
		if last.Kind != AlarmEnded || !strings.HasPrefix(last.Text, want) {
			t.Errorf("want %q: %+v", want, s.track.eventLog.events)
		}
	}
}

func TestARenewalThatOnlyATraceSawCounts(t *testing.T) {
	for lingers, renews := range map[bool]bool{false: true, true: false} {
		l, _ := assessed(heldAtLeast(6*time.Second), ttlOf(23*time.Second, 29*time.Second))
		l.Habits.Lingers = lingers
		a := l.WithTracedRenewal(before(7*time.Second)).Assess(nil, assessedAt)
		if a.Holder.Renews() != renews || l.Renewals != 0 {
			t.Errorf("lingers is %t: %+v", lingers, a.Holder)
		}
	}
}

func TestALateReleaseOfADeletedHoldIsNotHealthy(t *testing.T) {
	for released, want := range map[time.Time]Conclusion{
		before(time.Second): SeemsSuspect,
		before(time.Hour):   SeemsHealthy,
		{}:                  SeemsHealthy,
	} {
		_, a := assessed(usually(time.Second, time.Hour), gone, func(s *scene) {
			s.Traced = &Traced{Holds: []TracedHold{{Ending: holds.Deleted, LateRelease: released}}}
		})
		if a.Conclusion != want {
			t.Errorf("released at %v: %+v", released, a)
		}
	}
}
