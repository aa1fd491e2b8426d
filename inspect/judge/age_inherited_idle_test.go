package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func idleFor(idle time.Duration, reply says) says {
	return func(now time.Time) evidence.Sample {
		s := reply(now)
		s.IdleAsked = true
		s.Touched = s.Asked
		s.Idle = uint32(idle / time.Second)
		return s
	}
}

func stageWithLimit(t *testing.T, reusesArguments bool) *stage {
	s := newStage(t, 1, Rules{Statements: Statements{{Glob: "lock:*", MaxHold: 5 * time.Minute}}})
	s.nodes[0].ReusesArguments = reusesArguments
	return s
}

func TestAnIdleTimeThatMayBeInheritedMakesOnlyASuspect(t *testing.T) {
	const idle = 20*time.Minute + 17*time.Second
	for name, c := range map[string]struct {
		reusesArguments bool
		reply           says
		alarms          bool
	}{
		"a script may have left it": {true, has(randomToken, time.Hour), false},
		"another server":            {false, has(randomToken, time.Hour), true},
		"whole minutes":             {true, has(randomToken, time.Hour-idle), true},
		"rounded to seconds":        {true, has(randomToken, time.Hour-idle-time.Second), true},
		"a long value":              {true, has(strings.Repeat(randomToken, 3), time.Hour), true},
		"no TTL":                    {true, hasForever(randomToken), true},
	} {
		s := stageWithLimit(t, c.reusesArguments)
		l, _ := s.step(idleFor(idle, c.reply))
		a := l.Assess(nil, s.now)
		if l.Status().Problem() != c.alarms || a.Suspect() == c.alarms || l.MayBeOverdue() == c.alarms {
			t.Errorf("%s: %s, suspect %t", name, l.Status(), a.Suspect())
		}
		if s.now.Sub(a.Age.Since()) < idle-time.Second || a.Age.IsFromIdleTime == c.alarms {
			t.Errorf("%s: the age is %+v", name, a.Age)
		}
		if l.ProvenAge(s.now).AtLeast > 0 || l.SeenUnrenewedFor(s.now) > 0 {
			t.Errorf("%s: the idle time counts as proof", name)
		}
	}
}

func TestSightingsRaiseTheAlarmThatAnIdleTimeDoesNot(t *testing.T) {
	s := stageWithLimit(t, true)
	var l Lock
	for seen := time.Duration(0); seen <= 301*time.Second; seen += time.Second {
		l, _ = s.step(idleFor(1000*time.Second+seen, has(randomToken, time.Hour-seen)))
		if seen < 5*time.Minute && l.Overdue() {
			t.Fatalf("overdue after %v", seen)
		}
	}
	if !l.ProvenOverdue(nil, s.now) {
		t.Errorf("%s after its limit", l.Status())
	}
}

func TestAnExactStampWinsOverAnIdleTime(t *testing.T) {
	s := stageWithLimit(t, false)
	value := fmt.Sprintf(`{"lockedAt":%d,"token":%q}`, s.now.Add(-9*time.Second).UnixMilli(), randomToken)
	l, _ := s.step(idleFor(time.Hour, has(value, time.Hour)))
	a := l.Assess(nil, s.now)
	isYoung := a.Age.Exact() && a.Age.Under(11*time.Second, s.now) && a.Holder.Quiet < 11*time.Second
	if l.Status().Problem() || !isYoung || l.ProvenAge(s.now).Known {
		t.Errorf("%s, with the age %+v, unrenewed for %v", l.Status(), a.Age, a.Holder.Quiet)
	}
}
