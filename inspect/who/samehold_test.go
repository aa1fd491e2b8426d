package who

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func onFiveNodes(token string, ttl time.Duration) *inspect.Lock {
	l := heldLock(token, ttl, 0)
	l.Copies = slices.Repeat([]inspect.Copy{{Node: "other", Answer: inspect.AnswerHeld}}, 5)
	l.Copies[0] = inspect.Copy{Answer: inspect.AnswerFree} // the traced node, which has no name here
	return l
}

func confirmedHolder(addr string, connection Connection, evidence Evidence) Holder {
	client := Client{Addr: addr, Connection: connection}
	return Holder{Client: client, Certainty: Certain, Evidence: evidence, TokenHash: trace.TokenHash(tokenA)}
}

func TestARedlockKeepsItsHolderWhenTheTracedNodeLosesTheLock(t *testing.T) {
	const first, other = "10.0.0.7:4000", "10.0.0.8:4000"
	likelyOther := confirmedHolder(other, Open, Tried)
	likelyOther.Certainty = Likely
	likelySame := confirmedHolder("10.0.0.7:5000", Open, Renewed)
	likelySame.Certainty = Likely
	for name, c := range map[string]struct {
		unique bool
		next   Lock
		want   string
	}{
		"a token":                 {true, Lock{State: onFiveNodes(tokenA, time.Hour)}, first},
		"a renewed token":         {true, Lock{State: onFiveNodes(tokenA, 2*time.Hour)}, first},
		"a constant":              {false, Lock{State: onFiveNodes(tokenA, time.Hour)}, first},
		"a constant with new TTL": {false, Lock{State: onFiveNodes(tokenA, 2*time.Hour)}, ""},
		"on a healthy node":       {true, Lock{State: onFiveNodes(tokenA, time.Hour), Node: "other"}, ""},
		"renewed by its host":     {true, Lock{State: onFiveNodes(tokenA, 2*time.Hour), Holders: []Holder{likelySame}}, first},
		"another token":           {true, Lock{State: onFiveNodes(tokenB, time.Hour)}, ""},
		"acquired again":          {true, Lock{State: onFiveNodes(tokenA, 2*time.Hour), Acquisitions: 1}, ""},
		"sent by another host":    {true, Lock{State: onFiveNodes(tokenA, 2*time.Hour), Holders: []Holder{likelyOther}}, other},
		"renewed by another host": {
			true, Lock{State: onFiveNodes(tokenA, time.Hour), Holders: []Holder{confirmedHolder(other, Open, Renewed)}}, other,
		},
	} {
		old := Lock{State: onFiveNodes(tokenA, time.Hour), Holders: []Holder{confirmedHolder(first, Open, Acquired)}, unique: c.unique}
		c.next.keepHolder(&old)
		got := ""
		for _, h := range c.next.Holders {
			got += h.Addr
		}
		if got != c.want {
			t.Errorf("%s: the holder is %q, want %q", name, got, c.want)
		}
	}
}

func TestAKeptHolderIsNotSaidToBeRunning(t *testing.T) {
	for _, connection := range []Connection{Open, Closed} {
		state := onFiveNodes(tokenA, time.Hour)
		before := Lock{Key: "k", State: state, At: epoch, unique: true}
		before.Holders = []Holder{confirmedHolder("10.0.0.7:4000", connection, Acquired)}
		var r Results
		r.Set(Report{Locks: []Lock{before}})
		r.Set(Report{Locks: []Lock{{Key: "k", State: state, At: epoch}}})

		s := r.AddTo(inspect.Snapshot{At: epoch, Locks: []*inspect.Lock{state}})
		_, isNamed := s.Locks[0].TracedHolder(tokenA)
		holder := s.Assess(s.Locks[0]).Holder
		if !isNamed || holder.Alive() || holder.Disconnected != (connection == Closed) {
			t.Errorf("after a connection that was %s: named %t, %+v", connection, isNamed, holder)
		}
	}
}

func TestCountsContinueOnTheNextNode(t *testing.T) {
	n1 := &server{Server: Server{TracedFor: 10 * time.Second}}
	n2 := &server{Server: Server{TracedFor: 2 * time.Second}}
	check := func(f *followed, failed int, tracedFor time.Duration) {
		t.Helper()
		l := Lock{FailedAttempts: f.replayed.FailedAttempts}
		for _, c := range f.elsewhere {
			l.addCounts(c)
		}
		if l.FailedAttempts != failed || f.tracedFor() != tracedFor {
			t.Errorf("%d attempts in %v, want %d in %v", l.FailedAttempts, f.tracedFor(), failed, tracedFor)
		}
	}
	f := &followed{server: n1, replayed: trace.Lock{FailedAttempts: 50}}
	f = f.moveTo(n2)
	f.replayed.FailedAttempts = 10
	check(f, 60, 12*time.Second)

	f = f.moveTo(n1)
	f.replayed.FailedAttempts = 55
	check(f, 65, 12*time.Second)
}

func TestSlowPollsOfDistantNodesAreNoOutage(t *testing.T) {
	for name, c := range map[string]struct{ rttBefore, rttAfter, blind time.Duration }{
		"distant": {200 * time.Millisecond, 200 * time.Millisecond, 0},
		"nearby":  {time.Millisecond, time.Millisecond, 4 * time.Second},
		"stalled": {time.Millisecond, 2 * time.Second, 4 * time.Second},
	} {
		p := newPolled()
		for i, rtt := range []time.Duration{c.rttBefore, c.rttAfter} {
			nodes := slices.Repeat([]inspect.NodeStatus{{State: inspect.NodeUp, RTT: inspect.Known(rtt)}}, 3)
			nodes[0].RTT = inspect.Known(1500 * time.Millisecond) // polls do not wait for it
			p.Observe(inspect.Snapshot{
				At:       epoch.Add(time.Duration(i) * 4 * time.Second),
				Interval: 400 * time.Millisecond,
				Target:   inspect.Target{Quorum: 2, Nodes: nodes},
			})
		}
		if p.polling.Blind != c.blind {
			t.Errorf("%s: blind for %v, want %v", name, p.polling.Blind, c.blind)
		}
	}
}
