package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// endpoint records what a node has learned about its one address: whether the server is part of a cluster, and whether
// it has become a replica.
type endpoint struct {
	isAnnounced bool // the address is from a sentinel or a cluster, and not from a URL
	demotion    demotion

	mu       sync.Mutex
	resolved *Node     // the result of AsCluster; nil while it is unknown
	retryAt  time.Time // when to try again a cluster whose primaries were unreachable
}

// AsCluster returns a node for the whole cluster if n is a single server in cluster mode, as the endpoints of managed
// services are. In all other cases it returns n, even when it returns an error.
// It returns n too if no primary is reachable at the address that the cluster announces, as through a forwarded port.
//
// Once the server has replied, the result is remembered for later calls. Closing n closes the cluster, and n itself
// stays a single server.
func (n *Node) AsCluster(ctx context.Context) (*Node, error) {
	if n.topology != Single || n.borrowed || n.target.network != "tcp" {
		return n, nil
	}

	// Query in a goroutine, so as to return as soon as ctx is canceled. While go-redis waits for a reply, it heeds only
	// the deadline of a context.
	var whole *Node
	done := make(chan error, 1)
	go func() {
		var err error
		whole, err = n.findCluster(ctx)
		done <- err
	}()
	select {
	case err := <-done:
		return whole, err
	case <-ctx.Done():
		return n, ctx.Err()
	}
}

func (n *Node) findCluster(ctx context.Context) (*Node, error) {
	e := &n.endpoint
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.resolved != nil || time.Now().Before(e.retryAt) {
		return cmp.Or(e.resolved, n), nil
	}

	// HELLO reports the same as cluster_enabled in INFO, and no ACL can deny it.
	reply, err := n.Client().Do(ctx, "hello", 2).Result()
	if _, inSetup := errors.AsType[*StageError](err); inSetup || err != nil && !isRejection(err) {
		return n, err
	}
	if replyFields(reply)["mode"] != "cluster" {
		e.resolved = n
		return n, nil
	}

	t := n.target
	t.topology = Cluster
	whole := open(t, n.options)
	if !whole.reachesAPrimary(ctx) {
		_ = whole.Close()
		if ctx.Err() == nil {
			e.retryAt = time.Now().Add(30 * time.Second)
		}
		return n, ctx.Err()
	}

	context.AfterFunc(n.life, func() { _ = whole.Close() })
	e.resolved = whole
	return whole, nil
}

func (n *Node) reachesAPrimary(ctx context.Context) bool {
	shards, _, _ := n.Shards(ctx)
	replied := make(chan bool, len(shards))
	for _, s := range shards {
		go func() { replied <- s.Client().Do(ctx, "hello", 2).Err() == nil }()
	}
	return slices.ContainsFunc(shards, func(*Node) bool { return <-replied })
}
