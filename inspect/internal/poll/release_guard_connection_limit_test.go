package poll

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

func TestAGuardLeavesHalfOfTheFreeConnections(t *testing.T) {
	for _, c := range []struct {
		keys, free, connections int
		state                   judge.WatchState
	}{
		{30, 1000, 15, judge.Watching},
		{30, 12, 6, judge.Watching},
		{10, 4, 2, judge.Watching},
		{30, 1, 0, judge.WatchNoConnection},
		{2, 0, 0, judge.WatchNoConnection},
		{1, 1, 1, judge.Watching},
	} {
		server := oneSlotServer{&watchingServer{name: "n1", writes: map[string]int{}}, 1, evidence.Known(c.free)}
		in := New(&store.Layout{Servers: []store.Server{server}}, Config{}, time.Now)
		var keys []string
		for n := range c.keys {
			keys = append(keys, fmt.Sprint("lock:", n))
		}

		g := in.Guard(t.Context(), keys...)
		if in.guards.connections() != c.connections {
			t.Errorf("%+v: %d connections are open", c, in.guards.connections())
		}
		for _, key := range keys {
			state := g.States[judge.NodeKey{Node: "n1", Key: key}]
			if state != c.state {
				t.Errorf("%+v: %s has the state %d", c, key, state)
			}
		}
	}
}
