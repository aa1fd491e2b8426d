package poll

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

const hangingTimeout = 2 * time.Second

// hangingServer replies after a delay, or times out if that is too long.
type hangingServer struct {
	watchingServer
	delay atomic.Int64
}

func (s *hangingServer) wait() error {
	delay := time.Duration(s.delay.Load())
	time.Sleep(min(delay, hangingTimeout))
	if delay > hangingTimeout {
		return &evidence.Failure{Cause: evidence.TimedOut, Text: "timed out"}
	}
	return nil
}

func (s *hangingServer) Look(ctx context.Context, q store.Request) store.Report {
	if err := s.wait(); err != nil {
		return store.Report{Err: err}
	}
	return s.watchingServer.Look(ctx, q)
}

func (s *hangingServer) WatchKey(ctx context.Context, key string) (store.KeyWatch, error) {
	if err := s.wait(); err != nil {
		return nil, err
	}
	return s.watchingServer.WatchKey(ctx, key)
}

// fiveNodes have lock:a, and the first few of them hang.
func fiveNodes(t *testing.T, hung int) (*Inspector, []*hangingServer) {
	t.Cleanup(func() { time.Sleep(time.Minute) }) // for the requests that were not waited for
	layout := &store.Layout{Topology: evidence.Redlock}
	servers := make([]*hangingServer, 5)
	for n := range servers {
		s := new(hangingServer)
		s.name = fmt.Sprint("n", n+1)
		s.held = map[string]bool{"lock:a": true}
		s.writes = map[string]int{}
		if n < hung {
			s.delay.Store(int64(time.Hour))
		}
		servers[n] = s
		layout.Servers = append(layout.Servers, s)
	}
	return New(layout, Config{}, time.Now), servers
}

func TestAGuardedReleaseWaitsForOneTimeoutOfAHungNode(t *testing.T) {
	for _, isRetaken := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			i, servers := fiveNodes(t, 1)
			start := time.Now()
			guard := i.Guard(t.Context(), "lock:a")
			s, _ := i.Get(t.Context(), "lock:a")
			plan, err := judge.PlanRelease(lock(t, s, "lock:a"), "1")
			if err != nil {
				t.Fatal(err)
			}
			for _, server := range servers {
				if isRetaken {
					server.with(func() { server.writes["lock:a"]++ })
				}
			}
			r := i.Execute(t.Context(), plan.Guarded(guard), false)

			const verification = time.Second
			if took := time.Since(start); took > hangingTimeout+3*minLateAfter+verification {
				t.Errorf("it took %v", took)
			}
			if r.Nodes[0].Outcome != judge.OutNotReached {
				t.Errorf("the hung node: %+v", r.Nodes[0])
			}
			for _, server := range servers[1:] {
				if server.held["lock:a"] != isRetaken {
					t.Errorf("retaken %v: %+v", isRetaken, r.Nodes)
				}
			}
		})
	}
}

func TestANodeThatWasHungCountsAgain(t *testing.T) {
	for name, c := range map[string]struct {
		hung  int
		delay time.Duration
		reads int
	}{
		"at once if it is fast":            {1, 100 * time.Millisecond, 1},
		"at once if a quorum needs it":     {3, time.Second, 1},
		"after one reply if it stays slow": {1, time.Second, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			i, servers := fiveNodes(t, c.hung)
			s, _ := i.Get(t.Context(), "lock:a")
			for _, server := range servers[:c.hung] {
				server.delay.Store(int64(c.delay))
			}
			for range c.reads {
				s, _ = i.Get(t.Context(), "lock:a")
				time.Sleep(time.Second)
			}
			if s.Target.Up() != len(servers) {
				t.Errorf("%s: %d nodes were read", name, s.Target.Up())
			}
		})
	}
}

func TestAGuardRetriesTheHungNodesThatAQuorumNeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i, servers := fiveNodes(t, 3)
		time.AfterFunc(time.Second, func() { servers[0].delay.Store(int64(time.Second)) })
		guard := i.Guard(t.Context(), "lock:a")
		if guard.States[judge.NodeKey{Node: "n1", Key: "lock:a"}] != judge.Watching {
			t.Errorf("%v", guard.States)
		}
	})
}
