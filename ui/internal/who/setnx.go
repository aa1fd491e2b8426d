package who

import (
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

// FollowSetNX samples like [Session.Follow], and passes each SET NX to found, which must be safe for concurrent use.
// It reads no key, and so resets no idle time. It returns the time for which all keys were traced.
func FollowSetNX(ctx context.Context, nodes []*node.Node, reader Reader, found func(key, value string)) time.Duration {
	s := NewSession(nodes, reader, new(inspect.HoldLog))
	s.onSample = func(output string, db int) {
		for key, value := range trace.SetNXValues(output, db) {
			found(key, value)
		}
	}
	allServersNoLocks := Request{Any: true, Data: []string{"*"}, Persistent: true}
	report, _ := s.Follow(ctx, allServersNoLocks, nil) // a failure shows in the traced time

	var total time.Duration
	var shards []time.Duration
	for _, srv := range report.CurrentServers() {
		total += srv.Heard // independent nodes are traced in turn
		if srv.Shard {
			shards = append(shards, srv.Heard)
		}
	}
	if len(shards) > 0 {
		return slices.Min(shards)
	}
	return total
}
