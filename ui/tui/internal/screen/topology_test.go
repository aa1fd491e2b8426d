package screen_test

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/tuitest"
)

func behindOneURL(topology inspect.Topology, store dialect.Store, state inspect.NodeState, peers ...inspect.Peer) *inspect.Snapshot {
	n := inspect.NodeStatus{Name: "n1", Addr: "10.0.0.1:6379", State: state, Since: tuitest.Ago(time.Minute), Peers: peers, Replicas: inspect.Known(len(peers))}
	return &inspect.Snapshot{At: tuitest.Now, Target: inspect.Target{Topology: topology, Store: store, Quorum: 1, Nodes: []inspect.NodeStatus{n}}}
}

func header(s *inspect.Snapshot, w, h int) string {
	return strings.Join(tuitest.ContextOf(s, w, h).Header(), "\n")
}

func peer(addr string, up bool) inspect.Peer { return inspect.Peer{Addr: addr, Up: inspect.Known(up)} }

func TestHeaderAndSummaryCountMembers(t *testing.T) {
	a, b := peer("a:2379", true), peer("b:2379", true)
	for _, tt := range []struct {
		state          inspect.NodeState
		peers          []inspect.Peer
		count, summary string
	}{
		{inspect.NodeUp, []inspect.Peer{a, b, peer("c:2379", true)}, "3 of 3 members up", "NO PROBLEMS"},
		{inspect.NodeUp, []inspect.Peer{a, b, peer("c:2379", false)}, "2 of 3 members up", "MEMBER DOWN"},
		{inspect.NodeUp, []inspect.Peer{a, {}, {}}, "3 members: 2 not checked", "NO ALERTS"},
		{inspect.NodeUp, []inspect.Peer{a, peer("b:2379", false), {}}, "3 members: 1 down, 1 not checked", "MEMBER DOWN"},
		{inspect.NodeDown, []inspect.Peer{a, b, peer("c:2379", false)}, "3 members: 3 not checked", "UNREACHABLE"},
	} {
		s := behindOneURL(inspect.Single, dialect.Etcd, tt.state, tt.peers...)
		for _, size := range [][2]int{{80, 24}, {120, 36}} {
			if got := header(s, size[0], size[1]); !strings.Contains(got, tt.count) {
				t.Errorf("want %q in\n%s", tt.count, got)
			}
		}
		if got := tuitest.ContextOf(s, 80, 24).Summary().Head.Label; string(got) != tt.summary {
			t.Errorf("%s: the summary is %s, want %s", tt.count, got, tt.summary)
		}
	}
}

func TestHeaderNamesThePrimaryBehindSentinel(t *testing.T) {
	replicas := []inspect.Peer{peer("10.0.0.2:6379", true), peer("10.0.0.3:6379", true)}
	for _, tt := range []struct {
		state        inspect.NodeState
		w, h         int
		want, absent string
	}{
		{inspect.NodeUp, 120, 36, "primary 10.0.0.1:6379 ●  2 replicas 10.0.0.2:6379 ●  10.0.0.3:6379 ●", "1 of 1"},
		{inspect.NodeUp, 80, 24, "primary 10.0.0.1:6379 ●  2 replicas ●●", "1/1"},
		{inspect.NodeUp, 60, 16, "primary ●  2 replicas ●●", "1/1"},
		{inspect.NodeDown, 120, 36, "primary 10.0.0.1:6379 ✗ DOWN", "replica"},
	} {
		got := header(behindOneURL(inspect.Sentinel, dialect.Redis, tt.state, replicas...), tt.w, tt.h)
		if !strings.Contains(got, tt.want) || strings.Contains(got, tt.absent) {
			t.Errorf("want %q and no %q in\n%s", tt.want, tt.absent, got)
		}
	}
}

func TestNoClientsWaitOnAServerThatIsDown(t *testing.T) {
	for answers, waiting := range map[string]bool{"h": true, "u": false} {
		l, s := tuitest.LockOf("lock:a", answers, inspect.Held, time.Minute), behindOneURL(inspect.Single, dialect.Redis, inspect.NodeUp)
		if !waiting {
			l.State, s.Target.Nodes[0].State = inspect.Unknown, inspect.NodeDown
		}
		l.Waiters, s.Locks = inspect.Known(3), []*inspect.Lock{&l}
		if got := header(s, 120, 36); strings.Contains(got, "3 clients waiting") != waiting {
			t.Errorf("want waiters %v in\n%s", waiting, got)
		}
	}
}

func TestAttemptsAreNoHolders(t *testing.T) {
	l := tuitest.LockOf("lock:a", "hhuuu", inspect.Unknown, time.Minute)
	l.HeldSince = time.Time{}
	s := tuitest.Fresh(2, l)
	b := tuitest.ContextOf(&s, 120, 36).Briefing()
	cell := lockdesc.HoldersOf(&l).Label(lockdesc.Format{Live: true})
	if fact := words.Describe(b, &l).Of(words.FactHolder); cell != "attempt? worker-7f9c:4411" || fact.Label != "attempt?" {
		t.Errorf("cell %q, fact %+v", cell, fact)
	}
}

func TestAFormerHolderIsCalledSo(t *testing.T) {
	l := tuitest.LockOf("lock:a", "hhuuu", inspect.Unknown, time.Minute)
	s := tuitest.Fresh(2, l)
	l.HeldSince, l.History = time.Time{}, []inspect.Event{{At: tuitest.Ago(time.Second), Kind: inspect.Released, Token: l.Owners[0].Token}}
	b := tuitest.ContextOf(&s, 120, 36).Briefing()
	cell := lockdesc.HoldersOf(&l).Label(lockdesc.Format{Live: true})
	if fact := words.Describe(b, &l).Of(words.FactHolder); cell != "former worker-7f9c:4411" || fact.Label != "former" {
		t.Errorf("cell %q, fact %+v", cell, fact)
	}
}
