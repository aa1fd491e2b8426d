package poll

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// watchingServer stores locks with the value 1 and no TTL, which only a watch can tell from their successors.
type watchingServer struct {
	name  string
	limit int

	mu      sync.Mutex
	addr    string
	held    map[string]bool
	writes  map[string]int
	drops   int // of all connections
	down    bool
	watches int
}

func (s *watchingServer) with(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

func (s *watchingServer) Describe() (d store.Description) {
	s.with(func() { d = store.Description{Name: s.name, Addr: s.addr, Timeout: time.Second} })
	return d
}

func (s *watchingServer) Look(_ context.Context, q store.Request) store.Report {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return store.Report{Err: &evidence.Failure{Cause: evidence.Unreachable, Text: "down"}}
	}
	locks := make(map[string]evidence.Sample)
	for key := range s.held {
		locks[key] = evidence.Sample{Presence: evidence.Present, Never: true, Reading: evidence.Decode(dialect.Text(key, "1"), dialect.Libraries{})}
	}
	return q.AnswerFrom(locks, when(time.Now()))
}

func (s *watchingServer) Release(_ context.Context, a evidence.Action) (dialect.Effect, error) {
	s.with(func() {
		delete(s.held, a.Key)
		s.writes[a.Key]++
	})
	return dialect.Deleted, nil
}

func (s *watchingServer) MaxWatches() int { return s.limit }

func (s *watchingServer) WatchKey(_ context.Context, key string) (store.KeyWatch, error) {
	return s.watch([]string{key}), nil
}

func (s *watchingServer) WatchList(_ context.Context, keys []string) (store.ListWatch, error) {
	return s.watch(keys), nil
}

func (s *watchingServer) watch(keys []string) *serverWatch {
	w := &serverWatch{server: s, keys: keys}
	s.with(func() { w.writes, w.drops, s.watches = maps.Clone(s.writes), s.drops, s.watches+1 })
	return w
}

type serverWatch struct {
	server *watchingServer
	keys   []string
	writes map[string]int
	drops  int
}

func (w *serverWatch) Begin(context.Context) (err error) {
	w.server.with(func() {
		if w.server.drops != w.drops {
			err = store.ErrWatchLost
		}
	})
	return err
}

func (w *serverWatch) Check(ctx context.Context) error {
	err := w.Begin(ctx)
	w.server.with(func() {
		if err == nil && slices.ContainsFunc(w.keys, func(key string) bool { return w.server.writes[key] != w.writes[key] }) {
			err = store.ErrWritten
		}
		w.writes = maps.Clone(w.server.writes)
	})
	return err
}

func (w *serverWatch) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	if err := w.Check(ctx); err != nil {
		return 0, err
	}
	return w.server.Release(ctx, a)
}

// guardedList is a list of locks that a user has confirmed.
type guardedList struct {
	t       *testing.T
	in      *Inspector
	servers []*watchingServer
	plans   []judge.Plan
	end     context.CancelFunc
}

func confirmList(t *testing.T, topology evidence.Topology, locks, limit int) *guardedList {
	g, layout := &guardedList{t: t}, &store.Layout{Topology: topology}
	if topology == evidence.Cluster {
		layout.Owners, layout.Slot = []int16{0, 1, 2}, func(key string) int { return int(key[len(key)-1]) % 3 }
	}
	keys := make([]string, locks)
	for n := range 3 {
		s := &watchingServer{name: fmt.Sprint("n", n+1), addr: fmt.Sprint("host", n), limit: limit, held: map[string]bool{}, writes: map[string]int{}}
		for i := range keys {
			keys[i] = fmt.Sprintf("lock:%03d", i)
			if !layout.Sharded() || layout.Owner(keys[i]) == n {
				s.held[keys[i]] = true
			}
		}
		g.servers, layout.Servers = append(g.servers, s), append(layout.Servers, s)
	}
	g.in = New(layout, Config{}, time.Now)
	var ctx context.Context
	ctx, g.end = context.WithCancel(t.Context())
	guard := g.in.Guard(ctx, append(keys, keys[0])...)
	s, err := g.in.Get(ctx, keys...)
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range keys {
		p, err := judge.PlanRelease(lock(t, s, key), "1")
		if err != nil {
			t.Fatal(err)
		}
		g.plans = append(g.plans, p.AsConfirmed().Guarded(guard))
	}
	return g
}

func (g *guardedList) write(server, lock int) {
	s := g.servers[server]
	s.with(func() { s.writes[g.plans[lock].ID.Key]++ })
}

// want executes some plans, and then confirms those again that a change has stopped.
func (g *guardedList) want(change judge.Change, from, to int) {
	g.t.Helper()
	for i := from; i < to; i++ {
		r := g.in.Execute(g.t.Context(), g.plans[i], false)
		copies := 0
		for _, s := range g.servers {
			s.with(func() {
				if s.held[r.Plan.ID.Key] && !s.down {
					copies++
				}
			})
		}
		released := change == judge.ChangeNone
		if r.Change() != change || (r.Outcome == judge.OutReleased) != released || (copies == 0) != released {
			g.t.Fatalf("lock %d: %s with change %d and %d copies, want change %d: %+v", i, r.Outcome, r.Change(), copies, change, r.Nodes)
		}
		g.plans[i] = g.plans[i].Overruling(change)
	}
}

func TestAWriteStopsTheWholeList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := confirmList(t, evidence.Redlock, 64, 0) // in batches of four
		g.write(2, 61)
		g.want(judge.ChangeHeldBack, 0, 60)
		g.want(judge.ChangeInBatch, 60, 64)

		g.want(judge.ChangeNone, 0, 2)
		g.write(0, 9) // while the list is being sent
		g.want(judge.ChangeNone, 4, 8)
		g.want(judge.ChangeInBatch, 8, 12)
		g.want(judge.ChangeNone, 2, 4) // its batch has begun
		g.want(judge.ChangeHeldBack, 12, 60)

		g.want(judge.ChangeNone, 8, 64)
	})
}

func TestAWriteStopsAShortListUnlessItsKeyIsNotToBeReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := confirmList(t, evidence.Redlock, 3, 0)
		all := g.plans[0].Guard.ForList(map[string]bool{"lock:000": true, "lock:001": true, "lock:002": true})
		for i := range g.plans {
			g.plans[i].Guard = all
		}
		g.write(1, 2)
		g.want(judge.ChangeHeldBack, 0, 2)
		g.want(judge.ChangeWritten, 2, 3)
		g.want(judge.ChangeNone, 0, 3)

		g = confirmList(t, evidence.Redlock, 3, 0)
		g.write(1, 2)
		g.plans[0] = g.plans[0].Guarded(g.plans[0].Guard.ForList(map[string]bool{g.plans[0].ID.Key: true}))
		g.want(judge.ChangeNone, 0, 1)
	})
}

func TestAGuardKeepsToItsConnections(t *testing.T) {
	for _, c := range []struct {
		topology              evidence.Topology
		locks, limit, watches int
		first                 judge.Change
	}{
		{evidence.Redlock, 16, 0, 48, judge.ChangeWritten},
		{evidence.Redlock, 2, 1, 3, judge.ChangeInBatch},
		{evidence.Cluster, 6, 0, 6, judge.ChangeWritten},
		{evidence.Cluster, 60, 2, 6, judge.ChangeInBatch},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := confirmList(t, c.topology, c.locks, c.limit)
			watches := g.servers[0].watches + g.servers[1].watches + g.servers[2].watches
			if watches != c.watches {
				t.Errorf("%+v: %d connections", c, watches)
			}
			for server := range g.servers {
				g.write(server, 0)
			}
			g.want(c.first, 0, 1)
		})
	}
}

func TestALostWatchStopsAReleaseUnlessItsNodeIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		happen func(g *guardedList)
		want   judge.Change
	}{
		"a connection drops": {func(g *guardedList) { g.servers[1].drops++ }, judge.ChangeUnknown},
		"a failover":         {func(g *guardedList) { g.servers[1].addr = "promoted" }, judge.ChangeUnknown},
		"the guard ends":     {func(g *guardedList) { g.end() }, judge.ChangeUnknown},
		"a node is down":     {func(g *guardedList) { g.servers[1].drops, g.servers[1].down = 1, true }, judge.ChangeNone},
		"another node is down": {func(g *guardedList) {
			g.servers[1].drops, g.servers[2].drops, g.servers[2].down = 1, 1, true
		}, judge.ChangeUnknown},
	} {
		for _, locks := range []int{2, 20} {
			t.Run(fmt.Sprint(name, " ", locks), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					g := confirmList(t, evidence.Redlock, locks, 0)
					c.happen(g)
					synctest.Wait()
					g.want(c.want, 0, locks)
				})
			})
		}
	}
}

func TestAKeyThatTheGuardOmitsIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := confirmList(t, evidence.Redlock, 2, 0)
		g.plans[1] = g.plans[1].Guarded(g.in.Guard(t.Context(), g.plans[0].ID.Key))
		g.want(judge.ChangeNone, 1, 2)
	})
}
