package node

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// A TLS handshake costs a server as much as hundreds of commands. If clients give up each one that has to wait, and
// begin another, a restarted server does nothing else. So all TLS connections of a node to one address pass one
// [tlsDialer]: those of the pool, of subscriptions, and those outside of both.

// handshakes has the dialers of a node and its duplicates.
type handshakes struct {
	node *Node // whose Close ends them

	main atomic.Pointer[tlsDialer] // that of a single server, or of the primary behind sentinels

	mu      sync.Mutex
	dialers map[string]*tlsDialer // by address
	primary string                // the address that the sentinels have named last
}

// AddLeases counts the valid leases that depend on the node, and takes a negative number for those that have ended.
// While there is one, a TLS handshake that gets no reply holds the next one back for only a second.
func (n *Node) AddLeases(count int64) { n.leases.Add(count) }

func (n *Node) hasLeases() bool { return n.leases.Load() > 0 || n.whole != nil && n.whole.hasLeases() }

// mainDialer is nil before the first dial, without TLS, and for a cluster.
func (n *Node) mainDialer() *tlsDialer { return n.handshakes.main.Load() }

func (n *Node) dialerTo(addr string) *tlsDialer {
	h := n.handshakes
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.dialers[addr]; d != nil {
		return d
	}
	// Where servers get a new address with each start, there would be ever more. A forgotten dialer empties by itself.
	if h.dialers == nil || len(h.dialers) >= maxServers {
		h.dialers = make(map[string]*tlsDialer)
	}
	d := newTLSDialer(h.node)
	h.dialers[addr] = d
	if n.topology == Single || addr == h.primary {
		h.main.Store(d)
	}
	return d
}

// primaryNetwork stands for "tcp" in a dial to the primary behind sentinels. go-redis has one dialer for that and for
// the sentinels themselves, and passes the network on.
const primaryNetwork = "tcp to the primary"

var errSwitched = errors.New("the sentinels have named another primary")

// followingPrimary returns a dialer that ends the handshakes with a primary once it is asked for the next one.
func (n *Node) followingPrimary(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if network == primaryNetwork {
			n.handshakes.switchPrimary(addr)
			network = "tcp"
		}
		return dial(ctx, network, addr)
	}
}

func (h *handshakes) switchPrimary(addr string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if former := h.dialers[h.primary]; former != nil && addr != h.primary {
		former.end(errSwitched)
		delete(h.dialers, h.primary)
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
