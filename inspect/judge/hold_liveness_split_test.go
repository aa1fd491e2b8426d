package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

func TestARenewalOnOneNodeShowsThatAHolderOfASplitLockIsAlive(t *testing.T) {
	const ttl = time.Minute
	for renewing := range 2 {
		s := newStage(t, 3, Rules{})
		tokens, ends := []string{"a", "b"}, []time.Time{s.now.Add(ttl), s.now.Add(5 * ttl)}
		stored := func(n int) says {
			return func(now time.Time) evidence.Sample { return has(tokens[n], ends[n].Sub(now))(now) }
		}
		wantAlive := func(after time.Duration, want bool, when string) {
			t.Helper()
			l, _ := s.after(after, stored(0), stored(1), free)
			h := l.Assess(nil, s.now).Holder
			if l.State != Split || h.Alive() != want {
				t.Errorf("node %d, %s: state %v, holder %+v", renewing, when, l.State, h)
			}
		}
		wantAlive(time.Second, false, "at first")
		wantAlive(time.Second, false, "without a renewal")
		ends[renewing] = ends[renewing].Add(2 * time.Second)
		wantAlive(time.Second, true, "after a renewal")
		wantAlive(time.Second, true, "between renewals")
		if renewing == 0 {
			wantAlive(ttl*3/4, false, "after two missed renewals")
		}
	}
}

func TestAHolderOfASplitLockIsJudgedByItsObservedPeriod(t *testing.T) {
	const ttl = 10 * time.Minute
	for _, c := range []struct {
		name         string
		every, quiet int // in seconds
		alive        bool
	}{
		{"stopped", 1, 5, false},
		{"one renewal failed", 10, 19, true},
		{"two renewals failed", 10, 25, false},
	} {
		s := newStage(t, 3, Rules{})
		ends := []time.Time{s.now.Add(ttl), s.now.Add(ttl)}
		var l Lock
		for second := 1; second <= 4*c.every+c.quiet; second++ {
			if second%c.every == 0 && second <= 4*c.every {
				ends[1] = s.now.Add(time.Second + ttl)
			}
			l, _ = s.step(storedUntil("a", ends[0]), storedUntil("b", ends[1]), free)
		}
		h := l.Assess(nil, s.now).Holder
		if l.State != Split || h.Alive() != c.alive {
			t.Errorf("%s: state %v, holder %+v", c.name, l.State, h)
		}
	}
}

func TestWhetherATokenOfASplitLockMayYetBeRenewed(t *testing.T) {
	now := time.Now()
	short, long, never := evidence.Expiry{At: now.Add(30 * time.Second)}, evidence.Expiry{At: now.Add(time.Hour)}, evidence.Expiry{Never: true}
	renewed := Copy{Expiry: short, Change: Renewed, ChangedAt: now.Add(-time.Second)}
	stopped := Copy{Expiry: short, Change: Renewed, ChangedAt: now.Add(-10 * time.Second), renewalPeriod: time.Second}
	for _, c := range []struct {
		name     string
		a, b     Copy
		want     holds.Renewal
		expiring bool
	}{
		{"long TTLs", Copy{Expiry: long}, Copy{Expiry: long}, holds.RenewalUnknown, false},
		{"one short TTL", Copy{Expiry: never}, Copy{Expiry: short}, holds.RenewalUnknown, true},
		{"no TTLs", Copy{Expiry: never}, Copy{Expiry: never}, holds.RenewalNotNeeded, false},
		{"one has stopped", stopped, Copy{Expiry: short}, holds.RenewalUnknown, true},
		{"both have stopped", stopped, stopped, holds.RenewalStopped, true},
		{"one renews", renewed, stopped, holds.RenewalOnTime, false},
	} {
		c.a.HasToken, c.b.HasToken = true, true
		c.a.Answer, c.b.Answer = AnswerHeld, AnswerOther
		empty := Copy{Answer: AnswerFree}
		for _, copies := range [][]Copy{{c.a, c.b, empty}, {empty, c.b, c.a}} {
			l := Lock{State: Split, Votes: Votes{Need: 2}, Copies: copies, Owners: []Owner{{Token: "a", Expiry: c.a.Expiry}, {Token: "b", Expiry: c.b.Expiry}}}
			a := l.Assess(nil, now)
			if a.Holder.Renewal != c.want || a.FreesItself != c.expiring {
				t.Errorf("%s: holder %+v, expiring %v", c.name, a.Holder, a.FreesItself)
			}
		}
	}
}

// A waiter's attempts keep leaving a short TTL on the third node.
func TestAnExpiryThatFreesNoQuorumDoesNotEndASplit(t *testing.T) {
	s := newStage(t, 3, Rules{})
	l, _ := s.step(has("a", time.Hour), has("b", time.Hour), has("c", 10*time.Second))
	if a := l.Assess(nil, s.now); l.State != Split || a.FreesItself {
		t.Errorf("state %v, frees itself %v", l.State, a.FreesItself)
	}
}

func storedUntil(token string, end time.Time) says {
	return func(now time.Time) evidence.Sample { return has(token, end.Sub(now))(now) }
}

func TestATokenThatCameAfterAQuorumWasRuledOutIsAWaiters(t *testing.T) {
	s := newStage(t, 3, Rules{})
	a, b := storedUntil("a", s.now.Add(time.Hour)), storedUntil("b", s.now.Add(time.Hour))
	atFirst, _ := s.step(a, b, has("c", 5*time.Second))
	later, _ := s.step(a, b, has("d", 5*time.Second))
	if atFirst.IsWaiterToken("c") || !later.IsWaiterToken("d") || later.IsWaiterToken("a") || later.IsWaiterToken("b") {
		t.Errorf("at first %+v, later %+v", atFirst.Copies, later.Copies)
	}
	client := TracedClient{Addr: "10.0.0.1:1", Certain: true, Count: 1}
	holding := func(token string) []TracedClient { return []TracedClient{{Addr: client.Addr, Token: token}} }
	for _, c := range []struct {
		name  string
		lock  *Lock
		alive bool
	}{
		{"a connected holder", atFirst.WithTraceResult(TraceResult{At: s.now, Holders: holding("c")}), true},
		{"it keeps trying", atFirst.WithTraceResult(TraceResult{At: s.now, Holders: holding("c"), Waiters: []TracedClient{client}}), false},
		{"it came too late", later.WithTraceResult(TraceResult{At: s.now, Holders: holding("d")}), false},
	} {
		if h := c.lock.Assess(nil, s.now).Holder; h.Alive() != c.alive {
			t.Errorf("%s: %+v", c.name, h)
		}
	}
}

func TestAWaiterThatRetriesWithOneTokenDoesNotRenewIt(t *testing.T) {
	for left, isWaiter := range map[time.Duration]bool{time.Second / 2: true, 4 * time.Second: false} {
		s := newStage(t, 3, Rules{})
		a, b := storedUntil("a", s.now.Add(time.Hour)), storedUntil("b", s.now.Add(time.Hour))
		s.step(a, b, has("c", left))
		l, _ := s.step(a, b, has("c", 5*time.Second))
		if h := l.Assess(nil, s.now).Holder; l.IsWaiterToken("c") != isWaiter || h.Alive() == isWaiter {
			t.Errorf("a new TTL with %v left: %+v", left, h)
		}
	}
}
