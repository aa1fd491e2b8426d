package judge

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// hold reads one hold once a second, and then the free key. It expires if it lasts for its TTL.
func (s *stage) hold(value string, ttl, lasts time.Duration) (first Lock) {
	const lag = 500 * time.Millisecond
	first, _ = s.step(has(value, ttl-lag))
	for age := time.Second + lag; age < min(ttl, lasts); age += time.Second {
		s.step(has(value, ttl-age))
	}
	s.step(free)
	return first
}

func (s *stage) group() *Group { return s.track.Holds.Group("lock:x") }

func polledWith(value string, left time.Duration) says {
	return func(now time.Time) evidence.Sample {
		one := has(value, left)(now)
		one.IdleAsked, one.Touched = true, one.Asked
		return one
	}
}

func TestGroupStatistics(t *testing.T) {
	s := newStage(t, 1, Rules{})
	s.step(free)
	for _, seconds := range []time.Duration{2, 4, 2, 30, 2} {
		s.hold("1", 30*time.Second, seconds*time.Second)
	}
	s.hold("1", time.Hour, time.Second)     // one odd TTL is not the usual one
	s.hold("1", time.Second, 2*time.Second) // read once, so it may have been released
	g := s.group()
	rate, _ := g.Rate()
	if g.Endings != (Endings{Released: 5, Expired: 1, Unknown: 1}) || g.P50 != 2*time.Second ||
		g.Max != 29500*time.Millisecond || g.TTL != 30*time.Second || rate != 6.0/46 {
		t.Errorf("%+v, %v a second", g, rate)
	}
}

func TestAnExpiryIsJudgedByItsGroup(t *testing.T) {
	const ttl = 30 * time.Second
	source := new(rand.PCG)
	draw := rand.New(source)
	job := func(int) time.Duration { return time.Duration(2+draw.IntN(2)) * time.Second }
	for name, c := range map[string]struct {
		value string
		holds int
		lasts func(n int) time.Duration
		alarm string
	}{
		"a unique token without history": {firstToken, 0, job, ""},
		"a unique token after a release": {firstToken, 1, job, "no release seen"},
		"a constant without history":     {"1", 0, job, ""},
		"a job":                          {"1", 239, job, "1 of 240 holds expired; p50 "},
		"a job that was barely watched":  {"1", 6, job, ""},
		"a cache key":                    {"1", 8, func(int) time.Duration { return ttl }, ""},
		"a key that often expires":       {"1", 40, func(n int) time.Duration { return []time.Duration{job(n), job(n), ttl}[n%3] }, ""},
		"a flag that is cleared at random": {"1", 200, func(int) time.Duration {
			return min(ttl-2*time.Second, time.Duration(draw.ExpFloat64()*float64(6*time.Second)))
		}, ""},
	} {
		source.Seed(1, 2) // A case has the same holds in any order of the map.
		s := newStage(t, 1, Rules{})
		s.step(free)
		for n := range c.holds {
			s.hold(c.value, ttl, c.lasts(n))
		}
		s.hold(c.value, ttl, ttl)
		l, _ := s.step(has(strings.Replace(c.value, "a", "b", 1), ttl))
		e := s.track.eventLog.events[len(s.track.eventLog.events)-1]
		reported := slices.ContainsFunc(l.Findings, func(f Finding) bool { return strings.Contains(f.Text, c.alarm) })
		if want := c.alarm != ""; l.Status().Problem() != want || e.Retaken() != want || want && !reported {
			t.Errorf("%s: %v, %v, %+v", name, l.Status(), l.Findings, e)
		}
		if !e.Why().Has(CauseAfterExpiry) || !strings.Contains(e.Text, "expired") {
			t.Errorf("%s: the event does not say that the hold expired: %+v", name, e)
		}
	}
}

func TestAnOverrunStaysListedAfterTheNextHolderReleased(t *testing.T) {
	s := newStage(t, 1, Rules{Tombstone: time.Second})
	s.step(free)
	s.hold(firstToken, 30*time.Second, 30*time.Second)
	s.hold(strings.Replace(firstToken, "a", "b", 1), 30*time.Second, 2*time.Second)
	for seconds := range 310 {
		l, _ := s.step(free)
		if alarm := l.Status() == (Status{StatusTwoHolders, true}); seconds < 290 && !alarm || seconds > 300 && alarm {
			t.Fatalf("%d s after the release: %v", seconds, l.Status())
		}
	}
}

func TestAKeyThatExpiresByDesignIsNoProblemAtAnyAge(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		value   string
		endings Endings
		ttl     time.Duration
		problem bool
	}{
		"a daily key":           {"locked", Endings{Expired: 20}, day, false},
		"two expiries":          {"locked", Endings{Expired: 2}, day, true},
		"no history":            {"locked", Endings{}, day, true},
		"usually released":      {"locked", Endings{Expired: 2, Released: 30}, day, true},
		"a TTL unlike the rest": {"locked", Endings{Expired: 20}, 7 * day, true},
		"two crashed holders":   {firstToken, Endings{Expired: 2}, day, true},
		"many idempotency keys": {firstToken, Endings{Expired: 500}, day, false},
	} {
		s := newStage(t, 1, Rules{StuckAfter: time.Minute, Memory: &fakeMemory{groups: Groups{{Pattern: "lock:x", Endings: c.endings, TTL: day}}}})
		for age := time.Duration(0); age < 90*time.Second; age += time.Second {
			l, _ := s.step(polledWith(c.value, c.ttl-age))
			alarm := l.Status().Problem() || slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.Severity != Low })
			traced := l.WithTraceResult(TraceResult{At: s.now, Waiters: []TracedClient{{Certain: true, Count: 1}}}).Status().Problem()
			if age > 45*time.Second && (alarm != c.problem || traced != c.problem) {
				t.Fatalf("%s, after %v: %v, %v; with a trace %v", name, age, l.Status(), l.Findings, traced)
			}
		}
	}
}

func TestAnOldLockThatIsRenewedOnTime(t *testing.T) {
	const ttl, redisson, pod = 9 * time.Second, firstToken + ":57", "api-7d9f8b6c5-x2k4j"
	short := Groups{{Pattern: "lock:x", Endings: Endings{Released: 50}, P50: 2 * time.Second}}
	for name, c := range map[string]struct {
		value         string
		groups        Groups
		polled, known string // the status with likely waiters, and with a known one
	}{
		"a leader":                  {firstToken, nil, "long-held", "long-held"},
		"a pod":                     {pod, nil, "long-held", "long-held"},
		"a thread":                  {redisson, nil, "long-held", "long-held"},
		"a hung job":                {firstToken, short, "blocking?", "blocking"},
		"a value that names no one": {"locked", short, "held", "held"},
	} {
		s := newStage(t, 1, Rules{StuckAfter: time.Minute, Memory: &fakeMemory{groups: c.groups}})
		var l Lock
		for age := time.Duration(0); age < 2*time.Minute; age += time.Second {
			l, _ = s.step(polledWith(c.value, ttl-age%(6*time.Second)))
		}
		traced := l.WithTraceResult(TraceResult{At: s.now, Waiters: []TracedClient{{Certain: true, Count: 1}}})
		if !l.LikelyAwaited() || l.Status().String() != c.polled || traced.Status().String() != c.known {
			t.Errorf("%s: %v, with a known waiter %v; %v", name, l.Status(), traced.Status(), l.Findings)
		}
	}
}

func TestANamedHoldThatMayHaveExpiredGetsANewAge(t *testing.T) {
	s := newStage(t, 1, Rules{StuckAfter: time.Minute})
	for range 4 {
		if l, _ := s.after(31*time.Second, has("web-2:812", 30*time.Second)); l.Has(Stuck) {
			t.Fatalf("held since %v", l.HeldSince)
		}
	}
}

func TestALockPastItsExpiryDoesNotAge(t *testing.T) {
	s := newStage(t, 1, Rules{StuckAfter: time.Minute})
	s.step(has(firstToken, 2*time.Second))
	read := s.last[0].Value
	if l, _ := s.after(time.Hour, func(time.Time) evidence.Sample { return read }); l.Has(Stuck) {
		t.Errorf("flags %v", l.Flags)
	}
}

func TestTheMostSevereFindingGivesTheStatusAndOnlyUnconfirmedOnesAreMuted(t *testing.T) {
	retaken, likely, unexpiring := Finding{ID: evidence.FindingRetaken, Severity: Medium},
		Finding{ID: evidence.FindingUnrenewed, Severity: Medium}, Finding{ID: "no-expiry", Severity: High}
	overrun, afterLoss := Finding{ID: "overrun", Severity: High}, Finding{ID: evidence.FindingRetaken, Severity: High}
	for _, c := range []struct {
		state         State
		findings      []Finding
		status, muted string
	}{
		{Held, []Finding{retaken}, "two-holders?", "held"},
		{Held, []Finding{likely}, "blocking?", "held"},
		{Held, []Finding{{ID: evidence.FindingLeaked, Severity: Low}, {ID: evidence.FindingOverdue, Severity: Low}}, "leaked", "held"},
		{Held, []Finding{{ID: evidence.FindingChained, Severity: Low}, likely}, "chained", "held"},
		{Expired, []Finding{{ID: evidence.FindingLost, Severity: Medium}}, "lost?", "expired"},
		{Held, []Finding{unexpiring, retaken}, "no-expiry", "no-expiry"},
		{Held, []Finding{unexpiring, likely}, "blocking?", "no-expiry"},
		{Held, []Finding{overrun, likely}, "two-holders", "two-holders"},
		{Held, []Finding{afterLoss, unexpiring, likely}, "two-holders?", "two-holders?"},
		{Partial, []Finding{{ID: evidence.FindingLost, Severity: High}, retaken, likely}, "lost", "lost"},
		{Split, []Finding{retaken}, "split", "split"},
	} {
		l := &Lock{State: c.state, Findings: slices.Clone(c.findings)}
		if slices.Contains(c.findings, unexpiring) {
			l.Flags = []Flag{NoExpiry}
		}
		if muted := l.Mute(); l.Status().String() != c.status || muted.Status().String() != c.muted || !slices.Equal(l.Findings, c.findings) {
			t.Errorf("%v: %v, muted %v", c.findings, l.Status(), muted.Status())
		}
	}
}

func TestAFailoverIsReportedOnceWithItsHolds(t *testing.T) {
	for name, c := range map[string]struct {
		before, after says
		holds, status string
	}{
		"replicated": {has(firstToken, time.Minute), has(firstToken, 59*time.Second), "1 survived, 0 vanished and 0 changed token.", "held"},
		"missing":    {has(firstToken, time.Minute), free, "0 survived, 1 vanished and 0 changed token (lock:x)", "lost?"},
		"reacquired": {has(firstToken, time.Minute), has(secondToken, time.Minute), "0 vanished and 1 changed token (lock:x)", "two-holders?"},
		"a constant": {has("1", time.Minute), has("1", time.Minute), "1 may have been reacquired", "two-holders?"},
		"expired":    {has(firstToken, time.Second/2), free, "no running hold", "expired"},
	} {
		s := newStage(t, 1, Rules{})
		s.step(c.before)
		s.track.Away("n1", s.now.Add(time.Millisecond))
		s.track.Add(NodeReplaced("n1", Failover{From: "a:1", To: "b:2"}, s.now.Add(time.Second)))
		s.step(c.after)
		l, _ := s.after(time.Millisecond, c.after) // a lock is classified again after its events
		promoted := []NodeFinding{{Finding{ID: "promoted", Severity: Low}, []string{"n1"}}}
		found := s.track.WithFailovers(slices.Clone(promoted))
		if len(found) != 1 || !strings.Contains(found[0].Text, c.holds) || l.Status().String() != c.status {
			t.Errorf("%s: %v, %v", name, l.Status(), found)
		}
		if e := s.track.eventLog.events[0]; !strings.Contains(e.Text+".", c.holds) {
			t.Errorf("%s: %+v", name, e)
		}
		s.after(lossShown, free)
		if s.track.WithFailovers(promoted)[0].ID != "promoted" {
			t.Errorf("%s: the finding stays", name)
		}
	}
}

func TestLocksThatAreRenewedAreNoLeak(t *testing.T) {
	for renewal, want := range map[holds.Renewal]bool{holds.RenewalOnTime: false, holds.RenewalAbsent: true} {
		history := NewHistory(Rules{})
		history.Begin(time.Now(), time.Second)
		s := stuckCase{group: &Group{Pattern: "lease:*"}, now: history.now}
		s.Overdue, s.Holder.Renewal = true, renewal
		var all []*Lock
		for n := range holds.MinLeak {
			all = append(all, &Lock{ID: ID{Key: fmt.Sprint("lease:", n)}, State: Held})
			history.updateAlarm(all[n], &s, holdID{}, Event{})
		}
		history.End()
		if got := all[0].hasFinding(evidence.FindingLeak); got != want {
			t.Errorf("renewal %v: %+v", renewal, all[0].Findings)
		}
	}
}

func TestOnlyAKeyThatWasReadHasARunningHold(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		copy  Copy
		holds int
	}{
		"denied":                 {Copy{Answer: AnswerDenied, SampledAt: now}, 0},
		"absent before a crash":  {Copy{Answer: AnswerUnreachable, SampledAt: now}, 0},
		"present before a crash": {Copy{Answer: AnswerUnreachable, SampledAt: now, Expiry: evidence.Expiry{At: now.Add(time.Minute)}}, 1},
	} {
		if got := WithRunning(nil, &Lock{State: Unknown, Copies: []Copy{c.copy}}); len(got) != c.holds {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
