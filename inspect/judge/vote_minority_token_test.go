package judge

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestACopyIsStaleOnlyIfItKeepsLeavingHoldsABareQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, holds int
		hold, ttl    time.Duration
		isStale      bool
	}{
		"three holds":     {3, 3, 4 * time.Second, time.Hour, true},
		"hot holds":       {3, 12, time.Second, time.Hour, true},
		"two holds":       {3, 2, 6 * time.Second, time.Hour, false},
		"a few seconds":   {3, 3, 2 * time.Second, time.Hour, false},
		"it expires soon": {3, 3, 4 * time.Second, time.Minute, false},
		"a vote to spare": {5, 6, 4 * time.Second, time.Hour, false},
	} {
		s := newStage(t, c.nodes, Rules{})
		old := storedUntil(strayValue, s.now.Add(c.ttl))
		besideOld := func(reply says) Lock {
			l, _ := s.step(append(all(c.nodes-1, reply), old)...)
			return l
		}
		var held, between Lock
		besideOld(free)
		for n := range c.holds {
			holder := storedUntil(fmt.Sprintf("5d02c1f0-8a55-4c8e-9f0e-%012d", n), s.now.Add(time.Hour))
			for range c.hold / time.Second {
				held = besideOld(holder)
			}
			between = besideOld(free)
		}

		for _, l := range []*Lock{&held, &between} {
			snapshot := Snapshot{At: s.now, Target: Target{Topology: evidence.Redlock, Quorum: c.nodes/2 + 1, Nodes: s.nodes}}
			why := snapshot.Inquire(Inquiry{ExcusesRaces: true}, snapshot.Assess)(l)
			isDegraded := l.Status().Name == StatusDegraded && l.Is("degraded", s.now) && why.Copies == CopiesDegraded
			if isDegraded != c.isStale || l.hasStaleCopy() != c.isStale {
				t.Errorf("%s, while %s: %s, %v", name, l.State, l.Status(), l.Findings)
			}
		}
	}
}

func TestANodeThatOnlyDlockCannotReadIsAVoteToSpare(t *testing.T) {
	s := newStage(t, 5, Rules{})
	old := storedUntil(strayValue, s.now.Add(time.Hour))
	denied := func(at time.Time) evidence.Sample {
		one := free(at)
		one.Presence = evidence.Forbidden
		return one
	}
	for n := range 6 {
		holder := storedUntil(fmt.Sprintf("5d02c1f0-8a55-4c8e-9f0e-%012d", n), s.now.Add(time.Hour))
		for _, reply := range []says{free, holder, holder, holder, holder} {
			l, _ := s.step(reply, reply, reply, denied, old)
			if l.hasStaleCopy() {
				t.Fatalf("hold %d: %v", n, l.Findings)
			}
		}
	}
}

func TestAStaleCopyAloneLeavesNoHoldUnknown(t *testing.T) {
	l := Lock{State: Partial, Findings: []Finding{{ID: evidence.FindingLeftover, Severity: Medium}}}
	if l.Status().Name != StatusDegraded || l.HoldStatus().Problem() {
		t.Errorf("the lock is %s, and its hold %s", l.Status(), l.HoldStatus())
	}
}
