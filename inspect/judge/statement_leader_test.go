package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

// leaderScene feeds a check with one snapshot a second.
type leaderScene struct {
	statements Statements
	check      *LeaderCheck
	snapshot   Snapshot
}

func newLeaderScene(glob string, leaders int, earlier ...Leadership) *leaderScene {
	s := &leaderScene{statements: Statements{{Glob: glob, Leaders: evidence.Known(leaders)}}}
	s.snapshot = Snapshot{
		At:       time.Unix(1_800_000_000, 0),
		Interval: time.Second,
		Target:   Target{Quorum: 1, Nodes: []NodeStatus{{State: NodeUp}}},
		Scan:     Progress{Match: []string{"lock:*", "lock:x"}, Passes: 1},
	}
	s.check = NewLeaderCheck(s.statements, s.snapshot.Scan.Match, func() []Leadership { return earlier })
	return s
}

func (s *leaderScene) run(length time.Duration, locks ...Lock) Leadership {
	s.snapshot.Locks = nil
	for _, l := range locks {
		l.Stated = s.statements.Of(l.ID.Key)
		s.snapshot.Locks = append(s.snapshot.Locks, &l)
	}
	for range length / time.Second {
		s.snapshot.At = s.snapshot.At.Add(time.Second)
		s.snapshot.Leaders = nil
		s.check.Reset()
		s.check.Show(&s.snapshot)
	}
	return s.snapshot.Leaders[0]
}

func (s *leaderScene) isProblem(l Leadership) bool { return l.IsProblem(s.snapshot.At) }

func heldLeader(key string) Lock { return Lock{ID: ID{Key: key}, State: Held} }

func TestAMissingLeaderIsAProblemAfterItsGracePeriod(t *testing.T) {
	s := newLeaderScene("lock:x", 1)
	if l := s.run(time.Minute, heldLeader("lock:x")); l.IsMissing() {
		t.Fatalf("while it is held: %+v", l)
	}
	if l := s.run(LeaderGrace); !l.IsMissing() || s.isProblem(l) || l.MissingIsMinimum {
		t.Fatalf("within the grace period: %+v", l)
	}
	if l := s.run(time.Second); !s.isProblem(l) {
		t.Fatalf("after it: %+v", l)
	}
	s.run(time.Second, heldLeader("lock:x"))
	if l := s.run(time.Minute); s.isProblem(l) {
		t.Errorf("the next gap does not begin again: %+v", l)
	}
}

func TestWhichLocksCountAsLeaders(t *testing.T) {
	lapsed := heldLeader("lock:shard:2")
	lapsed.lapsed = true
	for name, c := range map[string]struct {
		second          Lock
		missing, unread bool
	}{
		"held":        {heldLeader("lock:shard:2"), false, false},
		"not renewed": {lapsed, true, false},
		"released":    {Lock{ID: ID{Key: "lock:shard:2"}, State: Expired}, true, false},
		"split":       {Lock{ID: ID{Key: "lock:shard:2"}, State: Split}, true, false},
		"unknown":     {Lock{ID: ID{Key: "lock:shard:2"}, State: Unknown}, false, true},
		"another key": {heldLeader("lock:other"), true, false},
	} {
		l := newLeaderScene("lock:shard:*", 2).run(time.Second, heldLeader("lock:shard:1"), c.second)
		if l.IsMissing() != c.missing || l.Unread != c.unread {
			t.Errorf("%s: %+v", name, l)
		}
	}
}

func TestAnOutageNeitherRaisesNorRestartsAMissingLeader(t *testing.T) {
	s := newLeaderScene("lock:x", 1)
	s.run(4 * time.Minute)
	s.snapshot.Target.Nodes[0].State = NodeDown
	if l := s.run(time.Hour); l.IsMissing() || s.isProblem(l) {
		t.Fatalf("during the outage: %+v", l)
	}
	s.snapshot.Target.Nodes[0].State = NodeUp
	if l := s.run(50 * time.Second); !l.IsMissing() || s.isProblem(l) {
		t.Fatalf("the outage counts: %+v", l)
	}
	if l := s.run(20 * time.Second); !s.isProblem(l) {
		t.Errorf("the time before it does not count: %+v", l)
	}
}

func TestASleepDoesNotCountForAMissingLeader(t *testing.T) {
	s := newLeaderScene("lock:x", 1)
	s.run(time.Second)
	s.snapshot.At = s.snapshot.At.Add(time.Hour)
	if l := s.run(time.Second); s.isProblem(l) {
		t.Errorf("%+v", l)
	}
}

func TestOnlyAWholeKeyIsMissingBeforeTheScanEnds(t *testing.T) {
	for glob, want := range map[string]bool{"lock:x": true, "lock:x*": false} {
		s := newLeaderScene(glob, 1)
		s.snapshot.Scan.Passes = 0
		if l := s.run(time.Second); l.IsMissing() != want {
			t.Errorf("%s: %+v", glob, l)
		}
	}
}

func TestAStoreThatOmitsLocksProvesNoLeaderMissing(t *testing.T) {
	s := newLeaderScene("lock:x", 1)
	s.snapshot.Findings = []NodeFinding{{Finding: Finding{ID: evidence.FindingUnlistedLocks}}}
	if l := s.run(time.Second); l.IsMissing() {
		t.Errorf("%+v", l)
	}
}

func TestAnEarlierProcessCountsUntilTheLeaderIsSeen(t *testing.T) {
	s := newLeaderScene("lock:x", 1, Leadership{Glob: "lock:x", Stated: 1, MissingSince: time.Unix(1_800_000_000-600, 0)})
	if l := s.run(time.Second); !s.isProblem(l) {
		t.Fatalf("at first: %+v", l)
	}
	s.run(time.Second, heldLeader("lock:x"))
	if l := s.run(time.Second); s.isProblem(l) {
		t.Errorf("in the next gap: %+v", l)
	}
}

func TestLeadersOutsideTheScanAreNotChecked(t *testing.T) {
	statements := Statements{{Glob: "job:*", Leaders: evidence.Known(1)}, {Glob: "lock:none", Leaders: evidence.Known(0)}}
	var s Snapshot
	NewLeaderCheck(statements, []string{"lock:*"}, NoMemory{}.Leaders).Show(&s)
	if len(s.Leaders) > 0 {
		t.Errorf("%+v", s.Leaders)
	}
}
