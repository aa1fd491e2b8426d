package cmdutil

import (
	"context"
	"errors"
	"slices"
	"sync"

	"dlock/inspect/agecache"
	"dlock/lockcore/node"
)

// forwardedNodes keeps the saved state with the server that it is about, where a local port may lead to another.
type forwardedNodes struct {
	ages *agecache.Cache

	mu    sync.Mutex
	nodes []*node.Node // without those that cannot identify themselves
	// connections is how many the nodes had made at the last query. Another server needs a new one.
	connections int64
}

func newForwardedNodes(ages *agecache.Cache, nodes []*node.Node) *forwardedNodes {
	return &forwardedNodes{
		ages:        ages,
		nodes:       slices.DeleteFunc(slices.Clone(nodes), func(n *node.Node) bool { return !n.MayBeForwarded() }),
		connections: -1,
	}
}

func (f *forwardedNodes) countConnections() (sum int64) {
	for _, n := range f.nodes {
		sum += n.Connections()
	}
	return sum
}

// follow queries the nodes unless they are certainly the same as before. If none replies, the state stays
// that of the server that was seen last.
func (f *forwardedNodes) follow(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.nodes) == 0 || f.countConnections() == f.connections {
		return
	}

	type reply struct {
		node *node.Node
		id   node.Identity
		err  error
	}
	replies := make(chan reply, len(f.nodes))
	asked := len(f.nodes)
	for _, n := range f.nodes {
		go func() {
			id, err := n.Identify(ctx)
			replies <- reply{n, id, err}
		}()
	}

	// A majority is enough, so that one node that hangs delays nothing.
	identities := make(map[string]node.Identity)
	for pending := asked; pending > 0 && len(identities) <= asked/2; pending-- {
		select {
		case <-ctx.Done():
			return
		case r := <-replies:
			switch kind := node.Classify(r.err); {
			case r.err == nil:
				identities[r.node.Addr()] = r.id
			case kind == node.Forbidden || kind == node.Refused || errors.Is(r.err, node.ErrNoIdentity):
				f.nodes = slices.DeleteFunc(f.nodes, func(n *node.Node) bool { return n == r.node })
				f.ages.MarkUnidentified()
			}
		}
	}

	f.connections = f.countConnections()
	if len(identities) > 0 {
		f.ages.Follow(identities)
	}
}
