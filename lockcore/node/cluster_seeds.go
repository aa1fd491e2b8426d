package node

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// seedReply is what one of several servers says about its cluster.
type seedReply struct {
	node *Node
	err  error
	// ids and addrs are those of the cluster's servers. They are empty for a server that is in no cluster.
	ids, addrs []string
}

// CommonCluster returns a node for the whole cluster if all nodes are servers of one cluster. The caller closes it.
// It returns nil if the nodes may be independent, as servers of different clusters are. It also returns nil if no
// primary is reachable at its announced address.
// One reply from a server outside any cluster ends the check, and no reply is awaited for longer than a command's
// timeout.
func CommonCluster(ctx context.Context, nodes []*Node) *Node {
	cannotBeSeed := func(n *Node) bool {
		return n.topology != Single || n.borrowed || n.target.network != "tcp" || n.db != nodes[0].db
	}
	if len(nodes) < 2 || slices.ContainsFunc(nodes, cannotBeSeed) {
		return nil
	}
	seeds := confirmedSeeds(ctx, nodes)
	if len(seeds) < 2 {
		return nil
	}

	t := seeds[0].target
	t.topology = Cluster
	t.addrs = nil
	for _, n := range nodes {
		if slices.Contains(seeds, n) {
			t.addrs = append(t.addrs, n.addr)
		}
	}
	whole := open(t, nodes[0].options)
	if !whole.reachesAPrimary(ctx) {
		_ = whole.Close()
		return nil
	}
	return whole
}

// confirmedSeeds returns the nodes that are known to be servers of one cluster, or nil if any node is known to be
// outside that cluster. The first node of the result is always one that has replied; others may only be listed in a
// reply.
func confirmedSeeds(ctx context.Context, nodes []*Node) (seeds []*Node) {
	replies := make(chan seedReply, len(nodes))
	for _, n := range nodes {
		go func() { replies <- n.querySeed(ctx) }()
	}

	var first seedReply
	timeout := time.After(nodes[0].timeout)
	for range nodes {
		var r seedReply
		select {
		case r = <-replies:
		case <-timeout:
			return seeds
		case <-ctx.Done():
			return nil
		}
		if Classify(r.err).Unanswered() || Classify(r.err) == NotServing {
			continue
		}
		if first.node == nil {
			first = r
		}
		// Give up unless this reply has a node ID in common with the first reply. Comparing addresses would not do,
		// since two clusters in different networks can announce the same addresses.
		if !slices.ContainsFunc(r.ids, func(id string) bool { return slices.Contains(first.ids, id) }) {
			return nil
		}
		seeds = append(seeds, r.node)

		isUnannounced := func(n *Node) bool { return !slices.Contains(r.addrs, n.addr) }
		// If this reply lists the addresses of all nodes, do not wait for the other replies, since a server may hang.
		if !slices.ContainsFunc(nodes, isUnannounced) {
			return append(seeds, nodes...)
		}
	}
	return seeds
}

func (n *Node) querySeed(ctx context.Context) seedReply {
	r := seedReply{node: n}
	hello, err := n.Client().Do(ctx, "hello", 2).Result()
	if replyFields(hello)["mode"] != "cluster" {
		r.err = err
		return r
	}
	reply, err := n.Client().Do(ctx, "cluster", "slots").Result()
	r.err = err
	if slots, err := readSlots(reply, n.informant()); err == nil {
		r.addrs = slots.servers()
		r.ids = serverIDs(reply)
	}
	return r
}

// serverIDs returns the node IDs in a reply that [readSlots] has accepted, each once.
func serverIDs(reply any) (ids []string) {
	for _, shard := range reply.([]any) {
		for _, server := range shard.([]any)[2:] {
			fields := server.([]any)
			if len(fields) > 2 {
				ids = append(ids, fmt.Sprint(fields[2]))
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
