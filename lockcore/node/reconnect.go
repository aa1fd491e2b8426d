package node

import (
	"context"
	"errors"
	"net"
	"sync"

	"github.com/redis/go-redis/v9"
)

// A TLS handshake costs a server as much as hundreds of commands. If clients give up each one that has to wait, and
// begin another, a restarted server does nothing else. So all TLS connections of a node to one address pass one
// [gate]: those of the pool, of subscriptions, and those outside of both. A dial still ends with its context, but its
// handshake goes on, and the next dial gets the connection. reconnect_conn.go does the same for the login.

// handshakes has the gates of a node and its duplicates.
type handshakes struct {
	node *Node // whose Close ends them

	mu      sync.Mutex
	gates   map[string]*gate // by address
	primary string           // the address that the sentinels have named last
}

// AddLeases counts the valid leases that depend on the node, and takes a negative number for those that have ended.
// While there is one, a TLS handshake that gets no reply holds the next one back for only a second.
func (n *Node) AddLeases(count int64) { n.leases.Add(count) }

func (n *Node) hasLeases() bool { return n.leases.Load() > 0 || n.whole != nil && n.whole.hasLeases() }

func (n *Node) gateTo(addr string) *gate {
	h := n.handshakes
	h.mu.Lock()
	defer h.mu.Unlock()
	if g := h.gates[addr]; g != nil {
		return g
	}
	// Where servers get a new address with each start, there would be ever more. A forgotten gate empties by itself.
	if h.gates == nil || len(h.gates) >= maxServers {
		h.gates = make(map[string]*gate)
	}
	h.gates[addr] = newGate(h.node)
	return h.gates[addr]
}

// primaryNetwork stands for "tcp" in a dial to the primary behind sentinels. go-redis has one dialer for that and for
// the sentinels themselves, and passes the network on.
const primaryNetwork = "tcp to the primary"

var errSwitched = errors.New("the sentinels have named another primary")

// followingPrimary returns a dialer that ends the handshakes with a primary once it is asked for the next one.
func (n *Node) followingPrimary(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if network == primaryNetwork {
			n.handshakes.notePrimary(addr)
			network = "tcp"
		}
		return dial(ctx, network, addr)
	}
}

func (h *handshakes) notePrimary(addr string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if former := h.gates[h.primary]; former != nil && addr != h.primary {
		former.end(errSwitched)
		delete(h.gates, h.primary)
	}
	h.primary = addr
}

// primaryHook marks the dials of a failover client. Its clients for the sentinels have no hooks.
type primaryHook struct{}

func (primaryHook) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, _, addr string) (net.Conn, error) { return next(ctx, primaryNetwork, addr) }
}

func (primaryHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (primaryHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
