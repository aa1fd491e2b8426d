package judge

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

func TestAPossibleLockKeepsItsHistoryWhenItBecomesCertain(t *testing.T) {
	const ttl = 30 * time.Second
	record := func(n int) string { return fmt.Sprintf(`{"host":"crm-1","pid":%d}`, 7000+n) }
	awaited := func(s *stage) {
		s.track.Holds.NewTrace().Contended(s.key, holds.Contention{At: s.now, Waiters: 1})
	}
	for name, c := range map[string]struct {
		earlierHolds int
		confirm      func(*stage)
		released     int64
		isProblem    bool
	}{
		"nothing confirms it":  {earlierHolds: 15, confirm: func(*stage) {}},
		"a trace shows a wait": {earlierHolds: 15, confirm: awaited, released: 15, isProblem: true},
		"it has no history":    {confirm: awaited},
		"it is declared": {earlierHolds: 15, released: 15, isProblem: true, confirm: func(s *stage) {
			s.track.Libraries = &dialect.Libraries{Locks: []string{s.key}}
		}},
	} {
		s := newStage(t, 1, Rules{Libraries: &dialect.Libraries{}})
		s.key = "sync:crm:lock"
		s.step(free)
		for n := range c.earlierHolds {
			s.poll(0, 2*time.Second, func(age time.Duration) says { return has(record(n), ttl-age) })
			s.step(free)
		}
		hung := func(age time.Duration) says { return has(record(99), ttl-age%(5*time.Second)) }
		l := s.poll(0, time.Minute, hung)
		if l.IsCertain() || s.track.Holds.Group(s.key) != nil {
			t.Fatalf("%s: %v, with the group %v", name, l.Flags, s.track.Holds.Group(s.key))
		}

		c.confirm(s)
		l = s.poll(61*time.Second, 2*time.Minute, hung)
		var released int64
		g := s.track.Holds.Group(s.key)
		if g != nil {
			released = g.Released
		}
		if released != c.released || l.hasFinding(evidence.FindingOverdue) != c.isProblem {
			t.Errorf("%s: %s, after %d releases", name, l.Status(), released)
		}
		if g.HasUnprovenHistory() != c.isProblem {
			t.Errorf("%s: the history is for alarms only: %t", name, !c.isProblem)
		}
		if l.IsCertainWithoutGlob() != (name == "it is declared") {
			t.Errorf("%s: a bulk release takes it: %t", name, l.IsCertainWithoutGlob())
		}
	}
}
