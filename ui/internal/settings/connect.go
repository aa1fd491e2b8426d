package settings

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// Purpose is what nodes were opened for. Looking and locking use different connections
// behind sentinels.
type Purpose int

// The purposes.
const (
	ToLook Purpose = iota
	ToLock
)

// Approach runs the commands that the nodes need, which may ask on the terminal meanwhile.
// So their time counts against no lease, and no question comes into the live view. A node
// that is not reached says so when it is used.
func (s *Settings) Approach(ctx context.Context, nodes []*node.Node, purpose Purpose) error {
	needsPassword := s.anyURL(func(u node.URL) bool { return !u.HasPassword })
	storeNeedsPassword := s.Store() != dialect.Redis && !hasPassword(s.Nodes[0])
	for _, one := range []struct {
		name   string
		source node.PasswordSource
		needed bool
	}{
		{"password", s.PasswordSource, needsPassword || storeNeedsPassword},
		{"sentinel-password", s.sentinelSource, s.anyURL(func(u node.URL) bool { return u.Topology == node.Sentinel })},
	} {
		if one.source == nil || !one.needed {
			continue
		}
		var err error
		s.Terminal.Offer(ctx, func() bool {
			_, err = one.source.Password(ctx)
			return false
		})
		if err != nil {
			return fmt.Errorf("%s returned no password: %w", s.From(one.name), err)
		}
	}

	if s.Tunnel == nil {
		return nil
	}
	s.Terminal.Offer(ctx, func() bool {
		_, timedOut := connectMost(ctx, nodes, purpose)
		return timedOut
	})
	return ctx.Err()
}

// ApproachStore follows [Settings.Approach] for another store than Redis.
func (s *Settings) ApproachStore(ctx context.Context, server store.Server) {
	if s.Tunnel == nil {
		return
	}
	s.Terminal.Offer(ctx, func() bool {
		began := time.Now()
		server.Look(ctx, store.Request{})
		return time.Since(began) >= s.commandTimeout
	})
}

// Reconnect replaces tunnels that broke while a lock was held. A release does not wait
// as long as a login takes.
func (s *Settings) Reconnect(ctx context.Context, nodes []*node.Node) {
	if s.Tunnel == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.commandTimeout)
	defer cancel()
	// The first round may only find out that a connection is broken.
	for range 2 {
		if up, _ := connectMost(ctx, nodes, ToLock); up > len(nodes)/2 {
			return
		}
	}
}

// connectMost connects to all nodes. Once most are connected, the others get as long again
// and a second: a node that is gone must not hold up each start.
func connectMost(ctx context.Context, nodes []*node.Node, purpose Purpose) (up int, timedOut bool) {
	began := time.Now()
	results := make(chan node.Kind, len(nodes))
	for _, n := range nodes {
		go func() { results <- connect(ctx, n, purpose) }()
	}

	var enough <-chan time.Time
	for range nodes {
		select {
		case kind := <-results:
			timedOut = timedOut || kind == node.TimedOut
			if kind == node.OK {
				up++
			}
			if up > len(nodes)/2 && enough == nil {
				enough = time.After(time.Since(began) + time.Second)
			}
		case <-enough:
			return up, true
		case <-ctx.Done():
			return up, false
		}
	}
	return up, timedOut
}

// connect connects to the servers of a node that take writes.
func connect(ctx context.Context, n *node.Node, purpose Purpose) node.Kind {
	if n.Topology() == node.Single || n.Topology() == node.Sentinel && purpose == ToLock {
		return node.Classify(n.Ping(ctx))
	}
	primaries, err := n.Primaries(ctx)
	if err != nil {
		return node.Classify(err)
	}
	if purpose == ToLook && len(primaries) > 1 {
		return connectMostShards(ctx, n, primaries)
	}

	kinds := make([]node.Kind, len(primaries))
	var all sync.WaitGroup
	for i, p := range primaries {
		all.Go(func() {
			server, err := n.Server(p.Addr)
			if err == nil {
				err = server.Ping(ctx)
			}
			kinds[i] = node.Classify(err)
		})
	}
	all.Wait()
	return slices.Max(kinds)
}

// connectMostShards does not wait for a shard that hangs, since the locks of the others can be read without it.
func connectMostShards(ctx context.Context, cluster *node.Node, primaries []node.Primary) node.Kind {
	var shards []*node.Node
	for _, p := range primaries {
		if shard, err := cluster.Server(p.Addr); err == nil { // the inspection reports the error
			shards = append(shards, shard)
		}
	}
	if _, timedOut := connectMost(ctx, shards, ToLook); timedOut {
		return node.TimedOut
	}
	return node.OK
}
