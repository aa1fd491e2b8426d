package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

const statedToken = "0b1f6c52-93d4-4c0e-8a57-6f2e1d9b7a33"

func limited(limit time.Duration) Rules {
	return Rules{Statements: Statements{{Glob: "lock:*", MaxHold: limit}}}
}

func ledBy(n int) Rules {
	return Rules{Statements: Statements{{Glob: "lock:x", Leaders: evidence.Known(n)}}}
}

// poll reads a hold once a second between two ages, and returns the lock as it is at the end.
func (s *stage) poll(from, to time.Duration, reply func(age time.Duration) says) (l Lock) {
	for age := from; age <= to; age += time.Second {
		l, _ = s.step(all(len(s.nodes), reply(age))...)
	}
	return l
}

func renewedHold(age time.Duration) says {
	return has(statedToken, 30*time.Second-age%(10*time.Second))
}
func fixedHold(age time.Duration) says    { return has(statedToken, 3*time.Hour-age) }
func constantHold(age time.Duration) says { return has("1", 3*time.Hour-age) }
func endlessHold(time.Duration) says      { return hasForever(statedToken) }

func TestAHoldIsAProblemFromItsLimitOnAndNotBefore(t *testing.T) {
	const limit = 20 * time.Minute // above the default of --stuck-after
	for name, c := range map[string]struct {
		reply func(time.Duration) says
		past  StatusName
	}{
		"renewed":     {renewedHold, StatusOverdue},
		"fixed TTL":   {fixedHold, StatusOverdue},
		"the value 1": {constantHold, StatusOverdue},
		"no TTL":      {endlessHold, StatusNoExpiry},
	} {
		for _, nodes := range []int{1, 5} {
			t.Run(fmt.Sprint(name, " on ", nodes), func(t *testing.T) {
				s := newStage(t, nodes, limited(limit))
				s.step(all(nodes, free)...)
				for age := time.Duration(0); age < limit; age += time.Second {
					l := s.poll(age, age, c.reply)
					if l.Status().Name != StatusHeld || l.Has(Stuck) || l.Standing(s.now) != WithinLimit {
						t.Fatalf("after %v: %s, %v, standing %d", age, l.Status(), l.Flags, l.Standing(s.now))
					}
				}
				l := s.poll(limit, limit, c.reply)
				if l.Status().Name != c.past || !l.Has(Stuck) || l.Standing(s.now) != PastLimit {
					t.Fatalf("at the limit: %s, %v, standing %d", l.Status(), l.Flags, l.Standing(s.now))
				}
				if text := fmt.Sprint(l.Findings); !strings.Contains(text, "its stated limit is 20m") {
					t.Errorf("the evidence lacks the limit: %s", text)
				}
			})
		}
	}
}

func TestALimitReplacesWhatAGroupSuggests(t *testing.T) {
	for name, c := range map[string]struct {
		rules Rules
		want  StatusName
	}{
		"no statement": {Rules{}, StatusOverdue},
		"a limit":      {limited(time.Hour), StatusHeld},
		"any length":   {limited(AnyLength), StatusHeld},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, 1, c.rules)
			for job := range 5 {
				s.step(free)
				s.poll(0, 2*time.Second, func(age time.Duration) says {
					return has(fmt.Sprint(statedToken[:35], job), 3*time.Hour-age)
				})
			}
			s.step(free)
			l := s.poll(0, 15*time.Minute, func(age time.Duration) says { return has("f"+statedToken[1:], 3*time.Hour-age) })
			a := l.Assess(s.track.groups.Of(l.ID.Key), s.now)
			isAllowed := c.want == StatusHeld
			if l.Status().Name != c.want || isAllowed && (a.Suspect() || a.OutlastsSimilar || len(l.Findings) > 0) {
				t.Errorf("%s, conclusion %d, findings %v", l.Status(), a.Conclusion, l.Findings)
			}
		})
	}
}

func TestAStatedJobOfUnknownAgeIsNoLeader(t *testing.T) {
	s := newStage(t, 1, limited(time.Hour))
	l := s.poll(0, time.Minute, renewedHold)
	a := l.Assess(nil, s.now)
	if a.Standing != AgeUnknown || a.Conclusion == SeemsLeader || !a.Holder.Renews() {
		t.Errorf("standing %d, conclusion %d, holder %+v", a.Standing, a.Conclusion, a.Holder)
	}
}

// One read cannot show that a hung holder renews a short TTL.
func TestALimitAppliesToAHoldThatExpiresSoon(t *testing.T) {
	rules := limited(time.Minute)
	began := time.Now().Add(-5 * time.Minute)
	rules.Memory = &fakeMemory{own: began}
	s := newStage(t, 1, rules)
	if l := s.poll(0, 0, renewedHold); l.Status().Name != StatusOverdue {
		t.Errorf("%s", l.Status())
	}
}

func TestAStatedLimitDecidesWhichHoldsAreOverdueForARelease(t *testing.T) {
	for limit, want := range map[time.Duration]bool{time.Minute: true, time.Hour: false} {
		s := newStage(t, 1, limited(limit))
		s.step(free)
		l := s.poll(0, 2*time.Minute, fixedHold)
		if l.Overdue() != want || l.ProvenOverdue(nil, s.now) != want {
			t.Errorf("limit %v: overdue is %v, and for a release %v", limit, l.Overdue(), !want)
		}
		l.LimitProof(s.now.Add(-time.Second))
		if l.ProvenOverdue(nil, s.now) {
			t.Errorf("limit %v: overdue for a release without a proven age", limit)
		}
	}
}

func TestAStatedLeaderLapsesOnlyWhenItStopsRenewing(t *testing.T) {
	const ttl = time.Hour
	s := newStage(t, 1, ledBy(1))
	l := s.poll(0, 20*time.Minute, func(age time.Duration) says { return has(statedToken, ttl-age%(10*time.Second)) })
	a := l.Assess(nil, s.now)
	if a.Standing != Leading || a.Suspect() || l.Status().Name != StatusHeld || len(l.Findings) > 0 {
		t.Fatalf("while it renews: standing %d, %s, %v", a.Standing, l.Status(), l.Findings)
	}

	frozen := func(age time.Duration) says { return has(statedToken, ttl-age) }
	l = s.poll(time.Second, time.Minute, frozen)
	if !l.Lapsed() || l.Status().Problem() || !l.Assess(nil, s.now).Suspect() {
		t.Fatalf("after a minute: lapsed %v, %s", l.Lapsed(), l.Status())
	}
	l = s.poll(time.Minute+time.Second, time.Minute+LeaderGrace, frozen)
	if l.Status() != (Status{StatusOverdue, true}) || l.Overdue() {
		t.Errorf("after its grace period: %s, %v", l.Status(), l.Findings)
	}
}

func TestAStatementHidesNoLeaderThatWasNeverSeenToRenew(t *testing.T) {
	s := newStage(t, 1, ledBy(1))
	l := s.poll(0, 20*time.Second, fixedHold)
	l.Waiters = evidence.Known(2)
	if a := l.Assess(nil, s.now); !a.Suspect() {
		t.Errorf("conclusion %d", a.Conclusion)
	}
}

func TestALeaderThatRenewsRarelyDoesNotLapse(t *testing.T) {
	s := newStage(t, 1, ledBy(1))
	for age := time.Duration(0); age < 2*time.Hour; age += time.Second {
		l, _ := s.step(has(statedToken, time.Hour-age%(30*time.Minute)))
		if l.Lapsed() {
			t.Fatalf("lapsed after %v", age)
		}
	}
}

func TestAnEarlierLapseCountsOnlyForTheSameExpiry(t *testing.T) {
	for name, renewedBy := range map[string]time.Duration{"unchanged": 0, "renewed since": 10 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			var s *stage
			rules := ledBy(1)
			rules.Memory = &fakeMemory{leaders: func() []Leadership {
				lapsed := []LapsedLeader{{"lock:x", s.now.Add(40 * time.Minute)}}
				return []Leadership{{Glob: "lock:x", Stated: 1, Lapsed: lapsed, MissingSince: s.now.Add(-6 * time.Minute)}}
			}}
			s = newStage(t, 1, rules)
			l, _ := s.step(has(statedToken, 40*time.Minute+renewedBy))
			isSame := renewedBy == 0
			if l.Lapsed() != isSame || l.Status().Problem() != isSame {
				t.Errorf("lapsed %v, %s", l.Lapsed(), l.Status())
			}
			if a := l.Assess(nil, s.now); a.Conclusion == SeemsAbandoned {
				t.Error("its holder is called dead for renewals that this process has not seen")
			}
		})
	}
}

// A restarted exporter and a view that is opened during the grace period never see the lock's renewals.
func TestAnEarlierLapseBecomesAProblemWhileTheLockIsWatched(t *testing.T) {
	const ttl = time.Hour
	var s *stage
	var checked time.Time
	rules := ledBy(1)
	rules.Memory = &fakeMemory{leaders: func() []Leadership {
		return []Leadership{{
			Glob: "lock:x", Stated: 1, Lapsed: []LapsedLeader{{"lock:x", checked.Add(ttl)}},
			MissingSince: s.now.Add(-2 * time.Minute), Unwatched: s.now.Sub(checked),
		}}
	}}
	s = newStage(t, 1, rules)
	checked = s.now
	frozen := func(age time.Duration) says { return has(statedToken, ttl-age) }
	if l := s.poll(0, 2*time.Minute, frozen); !l.Lapsed() || l.Status().Problem() {
		t.Fatalf("within the grace period: lapsed %v, %s", l.Lapsed(), l.Status())
	}
	if l := s.poll(2*time.Minute+time.Second, 4*time.Minute, frozen); l.Status() != (Status{StatusOverdue, true}) {
		t.Errorf("after it: %s", l.Status())
	}
}

func TestALapsedLeaderThatIsOlderThanItsTTLIsNotRenewed(t *testing.T) {
	const ttl = 10 * time.Minute
	for _, hasLapsed := range []bool{false, true} {
		var s *stage
		rules := ledBy(1)
		memory := new(fakeMemory)
		rules.Memory = memory
		if hasLapsed {
			memory.leaders = func() []Leadership {
				return []Leadership{{Glob: "lock:x", Stated: 1, Lapsed: []LapsedLeader{{"lock:x", s.now.Add(ttl - time.Minute)}}}}
			}
		}
		s = newStage(t, 1, rules)
		memory.own = s.now.Add(-time.Hour)
		l, _ := s.step(has(statedToken, ttl-time.Minute))
		l.observed = &observed{traced: holds.Hold{Refused: holds.Attempts{Count: 5, TTL: ttl}}} // a standby shows the TTL
		if a := l.Assess(nil, s.now); a.Holder.Alive() == hasLapsed {
			t.Errorf("lapsed: %v, holder: %+v", hasLapsed, a.Holder)
		}
	}
}
