package who

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// watcher keeps the latest results of a Watch and of a trace beside it.
type watcher struct {
	snapshot atomic.Pointer[inspect.Snapshot]
	report   atomic.Pointer[Report]
	failover atomic.Pointer[string] // the first text of that finding, which is the one that dlock watch prints
}

func startWatcher(t *testing.T, s *Session, traces bool) *watcher {
	w := new(watcher)
	w.snapshot.Store(new(inspect.Snapshot))
	w.report.Store(new(Report))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		_ = s.reader.(*inspect.Inspector).Watch(t.Context(), func(snapshot inspect.Snapshot) {
			s.Polled.Observe(snapshot)
			w.snapshot.Store(&snapshot)
			for _, f := range snapshot.Findings {
				if f.ID == evidence.FindingFailover {
					w.failover.CompareAndSwap(nil, &f.Text)
				}
			}
		})
	})
	if traces {
		request := Request{Any: true, Force: true, Persistent: true}
		running.Go(func() { _, _ = s.Follow(t.Context(), request, func(r Report) { w.report.Store(&r) }) })
	}
	return w
}

func (w *watcher) showsOnPrimary(key string) bool {
	s := w.snapshot.Load()
	l := locksByKey(*s)[key]
	return l != nil && l.State == inspect.Held && s.Target.Nodes[0].State == inspect.NodeUp
}

func TestDistantWatchersFollowAPlannedFailover(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	e := labtest.StartEndpoint(t)
	link := new(lab.Link)
	link.Slow(80 * time.Millisecond)
	distant := node.Options{Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
		return link.Over(ctx, func(ctx context.Context) (net.Conn, error) { return e.Dial(ctx, network, addr) })
	}}
	e.Old.Set(ctx, "lock:leader", labtest.Token(1), time.Hour)
	exporter := startWatcher(t, openSession(t, distant, e.URL), false)
	view := startWatcher(t, openSession(t, distant, e.URL), true)
	labtest.Eventually(t, "polls and a trace of the old primary", func() bool {
		return exporter.showsOnPrimary("lock:leader") && view.showsOnPrimary("lock:leader") && view.report.Load().Sampled()
	})

	e.SwapRoles(t)
	e.MoveAddress()
	for name, w := range map[string]*watcher{"exporter": exporter, "view": view} {
		labtest.Eventually(t, "the failover in the "+name, func() bool { return w.failover.Load() != nil })
		if text := *w.failover.Load(); !strings.Contains(text, "1 survived") {
			t.Errorf("%s: %s", name, text)
		}
	}

	e.New.Set(ctx, "lock:dead", labtest.Token(2), 0)
	labtest.Eventually(t, "the dead lock and its waiter", func() bool {
		e.New.SetNX(ctx, "lock:dead", labtest.Token(3), time.Minute) // a failed attempt is not replicated
		hasWaiter := slices.ContainsFunc(view.report.Load().Locks, func(l Lock) bool { return len(l.Waiters) > 0 })
		return hasWaiter && exporter.showsOnPrimary("lock:dead") && view.showsOnPrimary("lock:dead")
	})
}

func TestATraceLeavesAVoterThatIsDownWithoutATimeout(t *testing.T) {
	t.Parallel()
	servers := labtest.Start(t, lab.Config{Nodes: 3, Kind: lab.Process})
	s := openSession(t, node.Options{}, servers.URLs()...)
	defer s.disconnectAllExcept(nil)
	polled, err := s.reader.Get(t.Context(), testKey)
	if err != nil {
		t.Fatal(err)
	}
	request := Request{Any: true, Force: true, Persistent: true}
	s.sampleTargets(request)
	if evaluated, err := s.round(t.Context(), request); !evaluated {
		t.Fatal(err)
	}

	// The server keeps replying, so only the Watch's verdict can end its samples.
	polled.Interval = time.Hour
	polled.Target.Nodes[0].State = inspect.NodeDown
	s.Polled.Observe(polled)
	labtest.Eventually(t, "the trace to give up the node", func() bool {
		_, _ = s.round(t.Context(), request)
		return s.voters.failed
	})
}

func TestTheCountersOfANewPrimaryShowNoHarm(t *testing.T) {
	before := usage{at: epoch, runID: "old"}
	for runID, harmed := range map[string]bool{"old": true, "new": false} {
		now := usage{at: epoch.Add(5 * time.Second), runID: runID, cpu: 1000, received: 1 << 30}
		g := guards{usage: before}
		isBusy := g.measureLoad(now) > maxCPU
		if now.showsBlocking(before) != harmed || now.showsLargeInput(before) != harmed || isBusy != harmed {
			t.Errorf("the %s server: want signs of harm: %t", runID, harmed)
		}
	}
}
