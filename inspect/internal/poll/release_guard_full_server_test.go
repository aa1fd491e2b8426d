package poll

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

var errNoGreeting = &evidence.Failure{Cause: evidence.TimedOut, Unsent: true}

// crowdedServer takes only so many connections, and does not say how many.
type crowdedServer struct {
	*watchingServer
	room    int
	refusal error
	open    []context.Context
}

func newCrowdedServer(name string, room int, refusal error) *crowdedServer {
	server := &watchingServer{name: name, held: map[string]bool{}, writes: map[string]int{}}
	return &crowdedServer{watchingServer: server, room: room, refusal: refusal}
}

func (s *crowdedServer) WatchKey(ctx context.Context, key string) (store.KeyWatch, error) {
	return s.accept(ctx, []string{key})
}

func (s *crowdedServer) WatchList(ctx context.Context, keys []string) (store.ListWatch, error) {
	return s.accept(ctx, keys)
}

func (s *crowdedServer) accept(ctx context.Context, keys []string) (*serverWatch, error) {
	isFull := false
	s.with(func() {
		s.dropClosed()
		isFull = len(s.open) >= s.room
		if !isFull {
			s.open = append(s.open, ctx)
		}
	})
	if isFull {
		return nil, s.refusal
	}
	return s.watch(ctx, keys)
}

func (s *crowdedServer) dropClosed() {
	s.open = slices.DeleteFunc(s.open, func(ctx context.Context) bool { return ctx.Err() != nil })
}

func (s *crowdedServer) connections() (open int) {
	s.with(func() {
		s.dropClosed()
		open = len(s.open)
	})
	return open
}

func numberedKeys(group string, count int) (keys []string) {
	for n := range count {
		keys = append(keys, fmt.Sprint("lock:", group, ":", n))
	}
	return keys
}

func inspectorOn(servers ...store.Server) *Inspector {
	return New(&store.Layout{Servers: servers}, Config{}, time.Now)
}

func TestGuardsThatFillAServerKeepHalfOfItAndMissNoWrite(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		room := rapid.IntRange(2, 40).Draw(t, "room")
		refusal := rapid.SampledFrom([]error{errNoGreeting, errMaxClients, errNoConnect}).Draw(t, "refusal")
		server := newCrowdedServer("n1", room, refusal)
		in := inspectorOn(server)
		ctx, end := context.WithCancel(context.Background())
		defer end()

		var all []*judge.Guard
		for n, size := range rapid.SliceOfN(rapid.IntRange(1, 50), 1, 6).Draw(t, "sizes") {
			all = append(all, in.Guard(ctx, numberedKeys(fmt.Sprint(n), size)...))
			if in.guards.hasShare("n1") && server.connections() > room/2 {
				t.Fatalf("%d of %d connections are kept", server.connections(), room)
			}
		}

		for _, g := range all {
			for key := range g.Requested {
				server.with(func() { server.writes[key]++ })
			}
			changes := in.Written(ctx, g)
			for at, state := range g.States {
				isReported := changes[at.Key] != judge.ChangeNone
				if state != judge.WatchNoConnection && (state != judge.Watching || !isReported) {
					t.Fatalf("%s has the state %d, and its write shows as %d", at.Key, state, changes[at.Key])
				}
			}
		}
	})
}

func TestAGuardWatchesAllKeysWithHalfOfAFullServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newCrowdedServer("n1", 12, errNoGreeting)
		in := inspectorOn(server)
		ctx, end := context.WithCancel(t.Context())
		for at, state := range in.Guard(ctx, numberedKeys("a", 30)...).States {
			if state != judge.Watching {
				t.Errorf("%s has the state %d", at.Key, state)
			}
		}
		if server.connections() != 6 {
			t.Errorf("%d connections are open", server.connections())
		}

		end()
		synctest.Wait()
		server.room = 100
		in.Guard(t.Context(), numberedKeys("b", 16)...)
		if server.connections() != 16 {
			t.Errorf("the next release has %d connections", server.connections())
		}
	})
}

func TestConnectionsAreGivenBackOnlyOnce(t *testing.T) {
	server := newCrowdedServer("n1", 12, errMaxClients)
	in := inspectorOn(server)
	first := in.Guard(t.Context(), numberedKeys("a", 30)...)
	server.writes["lock:a:0"]++
	in.Written(t.Context(), first) // closes one connection
	server.room = 5
	in.Guard(t.Context(), "lock:a:1")
	if server.connections() != 5 {
		t.Errorf("%d connections are open", server.connections())
	}
}

func TestAKeyWhoseConnectionWasGivenBackIsNotReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newCrowdedServer("n1", 16, errMaxClients)
		keys := numberedKeys("a", 32)
		for _, key := range keys {
			server.held[key] = true
		}
		in := inspectorOn(server)
		g := in.Guard(t.Context(), keys...)
		s, err := in.Get(t.Context(), keys...)
		if err != nil {
			t.Fatal(err)
		}
		in.Guard(t.Context(), "lock:b")

		lost := in.Written(t.Context(), g)
		if len(lost) != 16 {
			t.Errorf("%d keys have lost their watch", len(lost))
		}
		for _, key := range keys {
			p, err := judge.PlanRelease(lock(t, s, key), "1")
			if err != nil {
				t.Fatal(err)
			}
			r := in.Execute(t.Context(), p.AsConfirmed().Guarded(g), false)
			if r.Change() != lost[key] || server.held[key] != (lost[key] == judge.ChangeUnknown) {
				t.Errorf("%s: %s with change %d, after %d", key, r.Outcome, r.Change(), lost[key])
			}
		}
	})
}

func TestANodeThatIsDownOrHasRestartedIsNotTakenForFull(t *testing.T) {
	for name, roomAtFirst := range map[string]int{"down": 0, "restarting": 100} {
		healthy, failing := newCrowdedServer("n1", 100, nil), newCrowdedServer("n2", roomAtFirst, errNoConnect)
		in := inspectorOn(healthy, failing, newCrowdedServer("n3", 100, nil))
		in.Guard(t.Context(), numberedKeys("a", 16)...)
		failing.room = 0
		failing.drops++
		in.Guard(t.Context(), numberedKeys("b", 16)...)
		if healthy.connections() != 32 || in.guards.hasShare("n2") {
			t.Errorf("%s: another node has %d connections", name, healthy.connections())
		}
	}
}
