package who

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// lockOn keeps acquiring and releasing the test's key on some nodes.
func lockOn(t *testing.T, l *lab.Lab, voters ...int) {
	t.Helper()
	const release = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`
	var clients []redis.Cmdable
	for _, i := range voters {
		clients = append(clients, labtest.Client(t, l.Nodes()[i]))
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for sleep(t.Context(), 100*time.Millisecond) == nil {
			token := uuid.NewString()
			for _, c := range clients {
				c.SetNX(t.Context(), testKey, token, time.Minute)
			}
			for _, c := range clients {
				c.Eval(t.Context(), release, []string{testKey}, token)
			}
		}
	})
}

// awaitReport returns the first report that is enough.
func awaitReport(t *testing.T, s *Session, r Request, isEnough func(Report) bool) (found Report) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	r.Persistent = true
	last, err := s.Follow(ctx, r, func(latest Report) {
		if found.At.IsZero() && isEnough(latest) {
			found = latest
			cancel()
		}
	})
	if err != nil || found.At.IsZero() {
		t.Fatalf("%v: %+v", err, last)
	}
	return found
}

func TestAttemptsOnOneNodeAreNoAcquisitions(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	lockOn(t, l, 0)
	s := openSession(t, node.Options{}, l.URLs()...)
	r := awaitReport(t, s, Request{Keys: []string{testKey}, AllNodes: true}, func(r Report) bool {
		return len(r.Reach.Skips) > 0 && len(r.Reach.Skips[0].Missed) == 2
	})
	skip := r.Reach.Skips[0]
	if fmt.Sprint(skip.Keys, skip.Reached, skip.Missed) != "["+testKey+"] [n1] [n2 n3]" || r.Reach.OnQuorum[testKey] {
		t.Errorf("%+v", r.Reach)
	}
	got, _ := r.Lock(testKey)
	if got.Acquisitions > 0 || len(got.Acquirers) > 0 || len(got.WithoutQuorum) != 1 || got.FailedAttempts == 0 {
		t.Errorf("%+v", got)
	}
}

func TestShortHoldsOnAllNodesAreProvenToHaveAQuorum(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	lockOn(t, l, 0, 1, 2)
	s := openSession(t, node.Options{}, l.URLs()...)
	request := Request{Keys: []string{testKey}, Counted: testKey, AllNodes: true}
	r := awaitReport(t, s, request, func(r Report) bool { return r.Reach.OnQuorum[testKey] })
	got, _ := r.Lock(testKey)
	if len(r.Reach.Skips) > 0 || len(got.WithoutQuorum) > 0 {
		t.Errorf("%+v, %+v", r.Reach, got)
	}
}

func TestTheTraceMovesToTheNodeThatHasLockCommands(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	lockOn(t, l, 1, 2)
	s := openSession(t, node.Options{}, l.URLs()...)
	r := awaitReport(t, s, Request{Keys: []string{testKey}}, func(r Report) bool {
		got, _ := r.Lock(testKey)
		return got.Acquisitions > 0
	})
	if r.Voter == "n1" {
		t.Errorf("%s is traced", r.Voter)
	}
}

// sampleLog has the times of samples. Each begins and ends with a command of its own, and the test's servers have one clock.
type sampleLog struct {
	mu    sync.Mutex
	nodes map[*sample]string
}

func logSamples(sessions ...*Session) *sampleLog {
	l := &sampleLog{nodes: make(map[*sample]string)}
	for _, s := range sessions {
		s.OnSample = func(output string) {
			m := new(sample)
			for line := range strings.Lines(output) {
				m.readTime(line)
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			l.nodes[m] = s.nodes[s.voters.sampled].Addr()
		}
	}
	return l
}

func (l *sampleLog) wantNoOverlap(t *testing.T) {
	t.Helper()
	for a, nodeOfA := range l.nodes {
		for b, nodeOfB := range l.nodes {
			beganDuringA := b.first.After(a.first) && b.first.Before(a.last)
			if beganDuringA && nodeOfA != nodeOfB {
				t.Errorf("a sample of %s began at %v, before the end of one of %s at %v", nodeOfB, b.first, nodeOfA, a.last)
			}
		}
	}
}

func hasSampledAllNodes(r Report) bool {
	return !slices.ContainsFunc(r.Reach.Nodes, func(n SampledNode) bool { return n.TracedFor == 0 })
}

func TestATourSamplesOneNodeAfterAnother(t *testing.T) {
	t.Parallel()
	s := openSession(t, node.Options{}, startServers(t, 3).URLs()...)
	log := logSamples(s)
	r := awaitReport(t, s, Request{Any: true, AllNodes: true}, hasSampledAllNodes)
	log.wantNoOverlap(t)
	if len(r.Monitored) > 0 {
		t.Errorf("its own samples on %v count as another client's", r.Monitored)
	}
}

// Two sessions begin with different nodes. Without CLIENT LIST, only their turn keeps them apart.
func TestNoTwoNodesAreSampledAtOnce(t *testing.T) {
	t.Parallel()
	l := startServers(t, 2)
	for _, n := range l.Nodes() {
		mustSucceed(t, labtest.Client(t, n).Do(t.Context(), "acl", "setuser", "default", "-client").Err())
	}
	urls := l.URLs()
	first := openSession(t, node.Options{}, urls[0], urls[1])
	second := openSession(t, node.Options{}, urls[1], urls[0])
	log := logSamples(first, second)

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var running sync.WaitGroup
	defer running.Wait()
	var last Report
	startSecond := sync.OnceFunc(func() {
		running.Go(func() {
			last, _ = second.Follow(ctx, Request{Any: true, Persistent: true}, func(r Report) {
				if r.Sampled() {
					cancel()
				}
			})
		})
	})
	awaitReport(t, first, Request{Any: true, selectsNoLock: true}, func(r Report) bool {
		if !r.Sampled() {
			return false
		}
		startSecond()
		return slices.ContainsFunc(r.Servers, func(s Server) bool { return s.Samples >= 5 })
	})
	running.Wait()
	if !last.Sampled() {
		t.Fatalf("the second session got no turn: %+v", last)
	}
	log.wantNoOverlap(t)
}

func TestAVisitIsGuardedEvenIfTheTraceIsForced(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	full := labtest.Client(t, l.Nodes()[1])
	mustSucceed(t, full.ConfigSet(t.Context(), "maxmemory", "6mb").Err())
	s := openSession(t, node.Options{}, l.URLs()...)
	r := awaitReport(t, s, Request{Any: true, AllNodes: true, Force: true}, func(r Report) bool {
		return r.Reach.Nodes[1].Err != nil
	})
	wantRefusal(t, r.Reach.Nodes[1].Err, Risky, "maxmemory")
	if strings.Contains(full.Info(t.Context(), "commandstats").Val(), "cmdstat_monitor") {
		t.Error("a node without free memory got MONITOR")
	}
}

func TestAReportNamesTheNodeThatASampleHasStalled(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	lockOn(t, l, 0, 1, 2)
	s := openSession(t, node.Options{}, l.URLs()...)
	large := labtest.Client(t, l.Nodes()[0])
	r := awaitReport(t, s, Request{Any: true}, func(r Report) bool {
		large.Set(t.Context(), "blob", strings.Repeat("\x01", 300<<10), 0)
		return len(r.Stalled()) > 0
	})
	got := r.Stalled()[0]
	if got.Name != "n1" || got.Stall.From.Before(r.Began) || got.Stall.To.After(r.At) {
		t.Errorf("%+v", got)
	}
}

func TestTheTraceStaysWhileALockHasWaiters(t *testing.T) {
	s := NewSession(nil, nil, nil)
	s.tour = tour{isOn: true, unproven: only(1), lastUse: epoch}
	held := &followed{last: Lock{State: &inspect.Lock{State: inspect.Held}}}
	s.locks["lock:a"] = held
	if s.wantedNodes(Request{Persistent: true}, epoch) != only(1) {
		t.Error("it does not visit")
	}
	held.last.Waiters = []Waiter{{Certainty: Certain, Count: 1}}
	if s.wantedNodes(Request{Persistent: true}, epoch) != 0 {
		t.Error("it leaves the waiters")
	}
}

func TestARequestThatKeepsItsNodeLeavesOnlyAQuietOne(t *testing.T) {
	s := NewSession(nil, nil, nil)
	s.tour = tour{isOn: true, unproven: only(1), lastUse: epoch}
	r := Request{Persistent: true, KeepsNode: true}
	if s.wantedNodes(r, epoch) != 0 {
		t.Error("it leaves a node that is in use")
	}
	if !s.wantedNodes(r, epoch.Add(2*quietTime)).has(1) {
		t.Error("it stays on a quiet node")
	}
}

// Otherwise each visit would sample a node that has used up its budget, or that a guard has refused.
func TestANodeKeepsItsBudgetAndPauseWhenTheTraceMoves(t *testing.T) {
	t.Parallel()
	l := startServers(t, 2)
	s := openSession(t, node.Options{}, l.URLs()...)
	r := Request{Any: true, AllNodes: true}
	s.tour = tour{isOn: true, visited: make([]time.Time, len(s.nodes))}
	s.tokens.reset(s.nodes, r)
	moveTo := func(voter int) *server {
		s.arriveAt(voter)
		servers, _, err := s.serversOf(t.Context(), voter, r)
		mustSucceed(t, err)
		return servers[0]
	}

	before := moveTo(1)
	before.budget.spend(1000, epoch)
	before.pause.begin(epoch)
	before.stopped = errReplica
	wantBudget := before.budget
	wantPause := before.pause

	moveTo(0)
	after := moveTo(1)
	if after.budget != wantBudget || after.pause != wantPause || after.stopped == nil {
		t.Errorf("%+v", after)
	}
}

func TestNoNodeIsVisitedAfterASampleHasStalledOne(t *testing.T) {
	s := NewSession(nil, nil, nil)
	s.tour = tour{isOn: true, unproven: only(2), lastUse: epoch}
	visited := s.newServer("n2", "n2", 0)
	visited.voter = 1
	s.servers[visited.Addr] = visited
	if s.wantedNodes(Request{Persistent: true}, epoch) != only(2) {
		t.Error("it does not visit")
	}
	visited.Stall = Stall{From: epoch, To: epoch.Add(time.Second)}
	if s.wantedNodes(Request{Persistent: true}, epoch) != 0 {
		t.Error("it may stall the next node too")
	}
}

func TestOtherNodesAreSearchedOnlyWhileTheTracedOneIsQuietAndNotAgainAtOnce(t *testing.T) {
	const home, other = 0, 1
	for name, c := range map[string]struct {
		sinceUse, sinceVisit time.Duration
		want                 int
	}{
		"in use":       {sinceUse: -time.Hour, sinceVisit: time.Hour, want: home},
		"quiet":        {sinceUse: time.Hour, sinceVisit: time.Hour, want: other},
		"just visited": {sinceUse: time.Hour, sinceVisit: 0, want: home},
	} {
		t.Run(name, func(t *testing.T) {
			s := openSession(t, node.Options{}, "redis://127.0.0.1:1", "redis://127.0.0.1:2")
			r := Request{Persistent: true}
			now := store.Now()
			s.tour = tour{isOn: true, lastUse: now.Add(-c.sinceUse), visited: []time.Time{now, now.Add(-c.sinceVisit)}}
			s.tokens.reset(s.nodes, r)
			s.tokens.nodes[home].tracedFor = turnTime
			if got := s.chooseNext(r, s.newServer("n1", "n1", 0)); got != c.want {
				t.Errorf("node %d is next, want %d", got, c.want)
			}
		})
	}
}

func TestAShortRunDoesNotWaitForItsBudgetToSearch(t *testing.T) {
	s := NewSession(nil, nil, nil)
	s.tour = tour{isOn: true, next: 1}
	traced := s.newServer("n1", "n1", 0)
	traced.Samples = 1
	traced.tokens = s.tokens
	s.servers[traced.Addr] = traced
	if !s.isSearching() {
		t.Error("it does not search")
	}
	traced.budget.spend(100*burstBytes, time.Now())
	if s.isSearching() {
		t.Error("it waits for the budget")
	}
}

func TestFollowingTheOutputSamplesOneNode(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	s := openSession(t, node.Options{}, l.URLs()...)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	samples := 0
	FollowOutput(ctx, s.nodes, s.reader, func(string) {
		samples++
		if samples == 3 {
			cancel()
		}
	})
	hasNoSample := func(n *node.Node) bool {
		stats, err := n.Client().Info(t.Context(), "commandstats").Result()
		return err == nil && !strings.Contains(stats, "cmdstat_monitor")
	}
	if samples < 3 || !slices.ContainsFunc(s.nodes, hasNoSample) {
		t.Errorf("all nodes were sampled for %d samples of one", samples)
	}
}
