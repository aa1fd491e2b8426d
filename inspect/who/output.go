package who

import (
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/lockcore/node"
)

// FollowOutput samples like [Session.Follow], only to pass the samples to [Session.OnSample].
// It reads no key, and so resets no idle time. It returns the time for which all keys were traced.
func FollowOutput(ctx context.Context, nodes []*node.Node, reader Reader, onSample func(output string)) time.Duration {
	s := NewSession(nodes, reader, new(inspect.HoldLog))
	s.OnSample = onSample
	allServersNoLocks := Request{Any: true, Data: []string{"*"}, Persistent: true, selectsNoLock: true}
	report, _ := s.Follow(ctx, allServersNoLocks, nil) // a failure shows in the traced time

	var total time.Duration
	var shards []time.Duration
	for _, srv := range report.CurrentServers() {
		total += srv.TracedFor // independent nodes are traced in turn
		if srv.Shard {
			shards = append(shards, srv.TracedFor)
		}
	}
	if len(shards) > 0 {
		return slices.Min(shards)
	}
	return total
}
