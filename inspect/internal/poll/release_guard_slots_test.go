package poll

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// oneSlotServer lets a connection watch only the keys of one slot, which is their number modulo slots.
type oneSlotServer struct {
	*watchingServer
	slots int
	free  evidence.Maybe[int]
}

func (s oneSlotServer) slotOf(key string) (slot int) {
	_, _ = fmt.Sscanf(key, "lock:%d", &slot)
	return slot % s.slots
}

func (s oneSlotServer) FreeConnections(context.Context) evidence.Maybe[int] { return s.free }

func (s oneSlotServer) WatchList(ctx context.Context, keys []string) (store.ListWatch, error) {
	if slices.ContainsFunc(keys, func(key string) bool { return s.slotOf(key) != s.slotOf(keys[0]) }) {
		return nil, &store.OneSlotError{Failure: &evidence.Failure{Cause: evidence.Denied, Text: "CROSSSLOT"}, SlotOf: s.slotOf}
	}
	return s.watch(ctx, keys)
}

func TestAGuardGroupsKeysBySlotWithinTheLimitOnConnections(t *testing.T) {
	for name, c := range map[string]struct {
		keys, slots int
		free        evidence.Maybe[int]
		watched     int
		change      judge.Change // after a write to the first key
	}{
		"a slot for each key": {keys: 40, slots: 40, watched: 40, change: judge.ChangeWritten},
		"few slots":           {keys: 400, slots: 20, watched: 400, change: judge.ChangeInBatch},
		"too many slots":      {keys: 200, slots: 200, watched: judge.MaxGuardConnections, change: judge.ChangeWritten},
		"a busy server":       {keys: 200, slots: 200, free: evidence.Known(60), watched: 30, change: judge.ChangeWritten},
	} {
		server := oneSlotServer{&watchingServer{name: "n1", writes: map[string]int{}}, c.slots, c.free}
		in := New(&store.Layout{Servers: []store.Server{server}}, Config{}, time.Now)
		var keys []string
		for n := range c.keys {
			keys = append(keys, fmt.Sprint("lock:", n))
		}

		g := in.Guard(t.Context(), keys...)
		states := make(map[judge.WatchState]int)
		for _, state := range g.States {
			states[state]++
		}
		if states[judge.Watching] != c.watched || states[judge.WatchNoConnection] != c.keys-c.watched {
			t.Errorf("%s: the states are %v", name, states)
		}
		server.with(func() { server.writes[keys[0]]++ })
		written := in.Written(t.Context(), g)
		if written[keys[0]] != c.change || len(written) != g.Sharing[keys[0]] {
			t.Errorf("%s: the changes are %v", name, written)
		}
	}
}

func TestGuardsBySlotShareTheLimitOnConnections(t *testing.T) {
	server := oneSlotServer{watchingServer: &watchingServer{name: "n1", writes: map[string]int{}}, slots: 1000}
	in := New(&store.Layout{Servers: []store.Server{server}}, Config{}, time.Now)
	var keys []string
	for n := range 200 {
		keys = append(keys, fmt.Sprint("lock:", n))
	}
	first := in.Guard(t.Context(), keys[:100]...)
	second := in.Guard(t.Context(), keys[100:]...)
	if len(first.Sharing) != 100 || len(second.Sharing) != judge.MaxGuardConnections-100 {
		t.Errorf("they watch %d and %d keys", len(first.Sharing), len(second.Sharing))
	}
}
