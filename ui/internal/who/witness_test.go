package who

import (
	"context"
	"errors"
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

func TestSamplesOfAllNodesShowWhichOnesAClientReaches(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	lockOn(t, l, 0)
	s := openSession(t, node.Options{}, l.URLs()...)
	r := awaitReport(t, s, Request{Any: true, AllNodes: true}, func(r Report) bool {
		return len(r.Reach.Skips) > 0 && len(r.Reach.Skips[0].Missed) == 2
	})
	skip := r.Reach.Skips[0]
	if fmt.Sprint(skip.Keys, skip.Reached, skip.Missed) != "["+testKey+"] [n1] [n2 n3]" || r.Reach.OnQuorum[testKey] {
		t.Errorf("%+v", r.Reach)
	}
}

func TestTheTraceMovesToTheNodeThatHasLockCommands(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	lockOn(t, l, 2)
	s := openSession(t, node.Options{}, l.URLs()...)
	r := awaitReport(t, s, Request{Keys: []string{testKey}}, func(r Report) bool {
		got, _ := r.Lock(testKey)
		return got.Acquisitions > 0
	})
	if r.Voter != "n3" {
		t.Errorf("%s is traced", r.Voter)
	}
}

func TestOtherNodesAreGuardedAsTheTracedOne(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	lockOn(t, l, 0, 1, 2)
	full := labtest.Client(t, l.Nodes()[1])
	if err := full.ConfigSet(t.Context(), "maxmemory", "6mb").Err(); err != nil {
		t.Fatal(err)
	}
	s := openSession(t, node.Options{}, l.URLs()...)
	refusalOf := func(n SampledNode) string {
		refusal, refused := errors.AsType[*Refusal](n.Err)
		if !refused {
			return ""
		}
		return refusal.Reason
	}

	// Force applies only to the traced node.
	large := labtest.Client(t, l.Nodes()[2])
	r := awaitReport(t, s, Request{Any: true, AllNodes: true, Force: true}, func(r Report) bool {
		if r.Reach.Nodes[2].Heard > sampleTime && s.Harmed.refusal(l.Nodes()[2].Addr()) == nil {
			large.Set(t.Context(), "blob", strings.Repeat("\x01", 300<<10), 0)
		}
		return refusalOf(r.Reach.Nodes[2]) != "" && s.Harmed.refusal(l.Nodes()[2].Addr()) != nil
	})
	if !strings.Contains(refusalOf(r.Reach.Nodes[1]), "maxmemory") || r.Reach.Nodes[1].Heard > 0 {
		t.Errorf("%+v", r.Reach.Nodes[1])
	}
	if strings.Contains(full.Info(t.Context(), "commandstats").Val(), "cmdstat_monitor") {
		t.Error("a node without free memory got MONITOR")
	}
}

func TestANodeKeepsItsBudgetAndPauseWhenTheTraceMoves(t *testing.T) {
	t.Parallel()
	s := openSession(t, node.Options{}, "redis://127.0.0.1:1", "redis://127.0.0.1:2")
	ended, end := context.WithCancel(t.Context())
	end()
	r := Request{AllNodes: true}
	s.beginSearch(r)
	addr := s.nodes[1].Addr()
	traced := s.newServer("n2", addr, 0)
	traced.voter = 1
	traced.budget.spend(1000, epoch)
	traced.pause.begin(epoch)
	traced.stopped = errReplica
	s.servers[addr] = traced

	s.arrangeWitnesses(ended, r)
	s.stopWitnesses()
	own := s.witnesses[1].servers[addr]
	if own.budget != traced.budget || own.pause != traced.pause || own.stopped == nil {
		t.Fatalf("%+v", own)
	}

	own.budget.spend(5000, epoch)
	s.voters.moveTo(1)
	s.arrangeWitnesses(ended, r)
	s.stopWitnesses()
	if traced.budget.spent != 6000 {
		t.Errorf("%+v", traced.budget)
	}
}

func TestOtherNodesAreSearchedOnlyBrieflyAndWhileTheTracedOneIsQuiet(t *testing.T) {
	for _, c := range []struct {
		search search
		want   []int
	}{
		{search{}, nil},
		{search{isQuiet: true}, []int{0, 1, 2, 3, 4, 24, 25, 26, 27, 28}},
	} {
		var got []int
		for second := range 30 {
			if c.search.wantsWitnesses(epoch.Add(time.Duration(second) * time.Second)) {
				got = append(got, second)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%v, want %v", got, c.want)
		}
	}
}

func TestAShortRunDoesNotWaitForItsBudgetToSearch(t *testing.T) {
	t.Parallel()
	s := openSession(t, node.Options{}, "redis://127.0.0.1:1", "redis://127.0.0.1:2")
	s.beginSearch(Request{})
	s.search.isQuiet = true
	traced := s.newServer("n1", s.nodes[0].Addr(), 0)
	traced.Samples = 1
	s.servers[traced.Addr] = traced
	if !s.isSearching() {
		t.Error("it does not search")
	}
	traced.budget.spend(100*burstBytes, time.Now())
	if s.isSearching() {
		t.Error("it waits for the budget")
	}
	s.voters.moveTo(1)
	if !s.isSearching() {
		t.Error("it ends before a sample of the node that has the lock commands")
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
