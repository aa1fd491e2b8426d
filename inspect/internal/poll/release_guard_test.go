package poll

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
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
	value   string // instead of 1
	held    map[string]bool
	writes  map[string]int
	drops   int // of all connections
	down    bool
	watches int
	closed  int
	// failures are the errors of the next requests for a watch.
	failures []error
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
	value := cmp.Or(s.value, "1")
	for key := range s.held {
		locks[key] = evidence.Sample{Presence: evidence.Present, Never: true, Reading: evidence.Decode(dialect.Text(key, value), dialect.Libraries{})}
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

func (*watchingServer) FreeConnections(context.Context) (unknown evidence.Maybe[int]) { return unknown }

func (s *watchingServer) WatchKey(ctx context.Context, key string) (store.KeyWatch, error) {
	return s.watch(ctx, []string{key})
}

func (s *watchingServer) WatchList(ctx context.Context, keys []string) (store.ListWatch, error) {
	return s.watch(ctx, keys)
}

func (s *watchingServer) watch(ctx context.Context, keys []string) (w *serverWatch, err error) {
	context.AfterFunc(ctx, func() { s.with(func() { s.closed++ }) })
	w = &serverWatch{server: s, keys: keys}
	s.with(func() {
		w.writes, w.drops, s.watches = maps.Clone(s.writes), s.drops, s.watches+1
		if len(s.failures) > 0 {
			err, s.failures = s.failures[0], s.failures[1:]
		}
	})
	return w, err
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

func confirmList(t *testing.T, topology evidence.Topology, locks, limit int, failuresOfN2 ...error) *guardedList {
	return confirmListOf(t, "1", topology, locks, limit, failuresOfN2...)
}

func confirmListOf(t *testing.T, value string, topology evidence.Topology, locks, limit int, failuresOfN2 ...error) *guardedList {
	g, layout := &guardedList{t: t}, &store.Layout{Topology: topology}
	if topology == evidence.Cluster {
		layout.Owners, layout.Slot = []int16{0, 1, 2}, func(key string) int { return int(key[len(key)-1]) % 3 }
	}
	keys := make([]string, locks)
	for n := range 3 {
		s := &watchingServer{name: fmt.Sprint("n", n+1), addr: fmt.Sprint("host", n), limit: limit, held: map[string]bool{}, writes: map[string]int{}}
		s.value = value
		for i := range keys {
			keys[i] = fmt.Sprintf("lock:%03d", i)
			if !layout.Sharded() || layout.Owner(keys[i]) == n {
				s.held[keys[i]] = true
			}
		}
		g.servers, layout.Servers = append(g.servers, s), append(layout.Servers, s)
	}
	g.servers[1].failures = failuresOfN2
	g.in = New(layout, Config{}, time.Now)
	var ctx context.Context
	ctx, g.end = context.WithCancel(t.Context())
	guard := g.in.Guard(ctx, append(keys, keys[0])...)
	s, err := g.in.Get(ctx, keys...)
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range keys {
		p, err := judge.PlanRelease(lock(t, s, key), value)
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

func TestAWriteStopsTheLocksOfJoinedGuards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := confirmList(t, evidence.Redlock, 4, 0)
		var guards []*judge.Guard
		for pair := range slices.Chunk(g.plans, 2) {
			a, b := pair[0].ID.Key, pair[1].ID.Key
			guard := g.in.Guard(t.Context(), a, b).ForList(map[string]bool{a: true, b: true})
			pair[0].Guard, pair[1].Guard = guard, guard
			guards = append(guards, guard)
		}
		judge.JoinGuards(guards)
		g.write(1, 3)
		g.want(judge.ChangeHeldBack, 0, 3)
		g.want(judge.ChangeWritten, 3, 4)
		g.want(judge.ChangeNone, 0, 4)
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

func TestALostWatchStopsAReleaseUnlessItsNodeIsDownOrItsTokenUnique(t *testing.T) {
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

					g = confirmListOf(t, "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", evidence.Redlock, locks, 0)
					c.happen(g)
					synctest.Wait()
					g.want(judge.ChangeNone, 0, locks)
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

var (
	errTimedOut   = &evidence.Failure{Cause: evidence.TimedOut}
	errNoConnect  = &evidence.Failure{Cause: evidence.Unreachable, Unsent: true}
	errHungUp     = &evidence.Failure{Cause: evidence.Unreachable}
	errMaxClients = &evidence.Failure{Cause: evidence.NotServing, Unsent: true}
	errNoCommand  = &evidence.Failure{Cause: evidence.Denied}
)

func TestOnlyAServerWithoutWatchGetsAnUnwatchedRelease(t *testing.T) {
	always := func(err error) []error { return slices.Repeat([]error{err}, 100) }
	for name, c := range map[string]struct {
		failures []error
		down     bool
		want     judge.Change
	}{
		"one timeout":                  {failures: []error{errTimedOut}},
		"timeouts":                     {failures: always(errTimedOut), want: judge.ChangeUnknown},
		"too many clients":             {failures: always(errMaxClients), want: judge.ChangeUnknown},
		"no new connection":            {failures: always(errNoConnect), want: judge.ChangeUnknown},
		"the node is down":             {failures: always(errNoConnect), down: true},
		"an unknown command":           {failures: always(errNoCommand)},
		"a proxy that closes on WATCH": {failures: always(errHungUp)},
	} {
		for _, locks := range []int{1, 2, 20} {
			t.Run(fmt.Sprint(name, " ", locks), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					g := confirmList(t, evidence.Redlock, locks, 0, c.failures...)
					g.servers[1].down = c.down
					g.want(c.want, 0, locks)
					if c.want != judge.ChangeNone {
						g.want(judge.ChangeNone, 0, locks) // after a second confirmation
					}
				})
			})
		}
	}
}

func TestWatchesOfALongListAreOpenedInTurnAndRetried(t *testing.T) {
	const failed, rejected, watching = judge.WatchFailed, judge.WatchRejected, judge.Watching
	for name, c := range map[string]struct {
		replies []error // to all requests that are expected
		want    []judge.WatchState
	}{
		"healthy":            {[]error{nil, nil, nil}, []judge.WatchState{watching, watching, watching}},
		"slow":               {[]error{errTimedOut, nil, errTimedOut, errTimedOut, errHungUp, nil, nil}, []judge.WatchState{watching, watching, watching}},
		"down":               {[]error{errNoConnect, errNoConnect}, []judge.WatchState{failed, failed, failed}},
		"goes down":          {[]error{errHungUp, errNoConnect}, []judge.WatchState{failed, failed, failed}},
		"closes on WATCH":    {[]error{errHungUp, errHungUp}, []judge.WatchState{rejected, rejected, rejected}},
		"closes after a use": {[]error{nil, errHungUp, errHungUp, errHungUp, errHungUp}, []judge.WatchState{watching, failed, failed}},
		"denies one key":     {[]error{errNoCommand, nil, nil}, []judge.WatchState{rejected, watching, watching}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var inFlight atomic.Int32
				var requests []*watchRequest
				for n := range c.want {
					requests = append(requests, &watchRequest{keys: slices.Repeat([]string{fmt.Sprint(n)}, 1250), open: func() (err error) {
						defer inFlight.Add(-1)
						if inFlight.Add(1) > 1 || len(c.replies) == 0 {
							t.Error("a concurrent or unexpected request")
							return nil
						}
						time.Sleep(time.Second)
						err, c.replies = c.replies[0], c.replies[1:]
						return err
					}})
				}
				states := make(map[string]judge.WatchState)
				openWatches(t.Context(), requests, func(error, bool) bool { return false }, func(key string, state judge.WatchState) { states[key] = state })
				got := []judge.WatchState{states["0"], states["1"], states["2"]}
				if !slices.Equal(got, c.want) || len(c.replies) > 0 {
					t.Errorf("states %v, want %v; %d replies are left", got, c.want, len(c.replies))
				}
			})
		})
	}
}

func TestAQueryClosesTheConnectionsThatHaveSeenAWrite(t *testing.T) {
	for locks, change := range map[int]judge.Change{3: judge.ChangeWritten, 32: judge.ChangeInBatch} {
		synctest.Test(t, func(t *testing.T) {
			g := confirmList(t, evidence.Redlock, locks, 0)
			g.write(1, 0)
			g.in.Written(t.Context(), g.plans[0].Guard)
			synctest.Wait()
			for _, s := range g.servers {
				if s.closed != 1 {
					t.Errorf("%d connections to %s are closed", s.closed, s.name)
				}
			}
			g.want(change, 0, 1)
			g.want(judge.ChangeNone, 2, locks)
		})
	}
}
