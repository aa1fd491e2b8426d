package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

// snapshotOfNodes has a node for each letter: up, down, rejecting dlock, pending, full, in quarantine, or a copy.
func snapshotOfNodes(topology evidence.Topology, letters string, at time.Time) *Snapshot {
	s := &Snapshot{At: at, Target: Target{Topology: topology, Quorum: 1}}
	if topology == evidence.Redlock {
		s.Target.Quorum = Majority(len(letters))
	}
	states := map[rune]NodeState{
		'u': NodeUp, 'd': NodeDown, 'r': NodeDenied, 'p': NodePending, 'f': NodeUp, 'q': NodeUp, 'c': NodeReplica,
	}
	findings := map[rune]string{'f': evidence.FindingOutOfMemory, 'q': evidence.FindingQuarantine}
	for i, letter := range letters {
		name := fmt.Sprint("n", i+1)
		s.Target.Nodes = append(s.Target.Nodes, NodeStatus{Name: name, State: states[letter], Eviction: "noeviction"})
		if findings[letter] != "" {
			s.Findings = append(s.Findings, NodeFinding{Finding{ID: findings[letter]}, []string{name}})
		}
	}
	return s
}

func TestAQuorumKeepsGrantingAndReadingApart(t *testing.T) {
	for _, c := range []struct {
		topology    evidence.Topology
		nodes, want string
	}{
		{evidence.Redlock, "uud", "confirmed readable"},
		{evidence.Redlock, "udd", "lost hidden"},
		{evidence.Redlock, "ufd", "lost readable"},
		{evidence.Redlock, "uqq", "lost readable"},
		{evidence.Redlock, "ucc", "lost readable"},
		{evidence.Redlock, "urr", "only-unreadable hidden"},
		{evidence.Redlock, "urd", "only-unreadable hidden"},
		{evidence.Redlock, "frd", "lost only-unreadable hidden"},
		{evidence.Redlock, "upp", ""},
		{evidence.Redlock, "pdd", "lost"},
		{evidence.Single, "c", "confirmed readable"},
		{evidence.Single, "d", "lost hidden"},
		{evidence.Sentinel, "d", "lost"},
		{evidence.Cluster, "uuq", "confirmed readable"},
		{evidence.Cluster, "uud", "lost"},
	} {
		q := snapshotOfNodes(c.topology, c.nodes, time.Unix(1, 0)).Quorum()
		var got []string
		for i, applies := range []bool{q.Lost(), q.Confirmed(), q.CanRead(), q.OnlyUnreadable(), q.HidesAllLocks()} {
			if applies {
				got = append(got, []string{"lost", "confirmed", "readable", "only-unreadable", "hidden"}[i])
			}
		}
		if strings.Join(got, " ") != c.want || q.LostSince.IsZero() == q.Lost() {
			t.Errorf("%s %s is %q, want %q: %+v", c.topology, c.nodes, got, c.want, q)
		}
	}
}

func TestALostQuorumKeepsItsStartWhileItsCauseChanges(t *testing.T) {
	var history History
	history.Quorum = 2
	for second, poll := range []struct {
		nodes string
		since int64
	}{{"uuu", 0}, {"fuu", 0}, {"fdu", 2}, {"fdd", 2}, {"udd", 2}, {"uqq", 2}, {"uuq", 0}, {"udd", 7}} {
		s := snapshotOfNodes(evidence.Redlock, poll.nodes, time.Unix(int64(second), 0))
		history.FollowQuorum(s)
		got := s.Quorum().LostSince
		if max(0, got.Unix()) != poll.since {
			t.Errorf("%s at %d: lost since %v, want %d", poll.nodes, second, got, poll.since)
		}
	}
}
