package who

import (
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
)

func TestAStalledShardCountsAsBlindTimeFromItsLastReply(t *testing.T) {
	p := newPolled()
	for at := 0.0; at < 12; at++ {
		healthy := inspect.NodeStatus{State: inspect.NodeUp, SampledAt: second(at)}
		shard := healthy
		if 2 < at && at <= 9 {
			shard.SampledAt = second(2)
			shard.Partial = "has stopped replying"
		}
		target := inspect.Target{Topology: inspect.Cluster, Nodes: []inspect.NodeStatus{healthy, shard}}
		p.Observe(inspect.Snapshot{At: second(at), Interval: time.Second, Target: target})
	}
	if p.polling.Blind != 7*time.Second || len(p.polling.Outages) != 1 {
		t.Errorf("blind for %v: %v", p.polling.Blind, p.polling.Outages)
	}
}

func TestATraceBeginsOnANodeThatHasReplied(t *testing.T) {
	s := NewSession(make([]*node.Node, 3), nil, new(inspect.HoldLog))
	nodes := []inspect.NodeStatus{{State: inspect.NodePending}, {State: inspect.NodeUp}, {State: inspect.NodeUp}}
	s.Polled.Observe(inspect.Snapshot{At: time.Now(), Interval: time.Hour, Target: inspect.Target{Quorum: 2, Nodes: nodes}})
	s.chooseVoter(t.Context(), Request{Keys: []string{testKey}})
	if s.voters.sampled != 1 {
		t.Errorf("node %d is sampled", s.voters.sampled)
	}
}

func TestATraceBeginsOnTheNearestNodeThatHasTheLock(t *testing.T) {
	s := NewSession(make([]*node.Node, 5), nil, new(inspect.HoldLog))
	l := &inspect.Lock{ID: inspect.ID{Key: testKey}, State: inspect.Held}
	var nodes []inspect.NodeStatus
	for _, rtt := range []time.Duration{350, 1, 200, 190, 450} {
		nodes = append(nodes, inspect.NodeStatus{State: inspect.NodeUp, RTT: inspect.Known(rtt * time.Millisecond)})
		l.Copies = append(l.Copies, inspect.Copy{Answer: inspect.AnswerHeld})
	}
	l.Copies[1].Answer = inspect.AnswerFree
	target := inspect.Target{Quorum: 3, Nodes: nodes}
	s.Polled.Observe(inspect.Snapshot{At: time.Now(), Interval: time.Hour, Target: target, Locks: []*inspect.Lock{l}})
	s.chooseVoter(t.Context(), Request{Keys: []string{testKey}})
	if s.voters.sampled != 2 {
		t.Errorf("node %d is sampled", s.voters.sampled)
	}
}

func TestAShardIsNotSampledWhileTheWatchCannotReachIt(t *testing.T) {
	t.Parallel()
	s := openSession(t, node.Options{}, labtest.StartCluster(t, 2).URL)
	polled, err := s.reader.Get(t.Context(), testKey)
	if err != nil {
		t.Fatal(err)
	}
	polled.Interval = time.Hour
	request := Request{Any: true, Force: true}
	s.sampleTargets(request)
	shard := &polled.Target.Nodes[0]
	for samples, state := range []inspect.NodeState{inspect.NodeDown, inspect.NodeUp} {
		shard.State = state
		s.Polled.Observe(polled)
		if evaluated, err := s.round(t.Context(), request); !evaluated {
			t.Fatal(err)
		}
		if srv := s.servers[shard.Addr]; srv.Samples != samples || (srv.Err == nil) != shard.Up() {
			t.Errorf("%s: %d samples, %v", state, srv.Samples, srv.Err)
		}
	}
}
