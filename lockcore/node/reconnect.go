package node

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// When a node dials again:
//
//   - The pool dials when a request finds no free connection. The watch dials 100 ms after its connection has failed.
//     The subscription to a single server tries until the watch reconnects, and then dials only when it is needed.
//   - If a dial of the watch gets no reply, another is added every 100 ms (reconnect_overlap.go).
//   - When a primary has become a replica, its connections are retired, so the next request dials
//     (reconnect_demotion.go). So are those of a pool that is silent while a new connection replies
//     (reconnect_deadpool.go).
//   - After a TLS connection has failed, only one setup runs at a time. If that setup gets no reply, a holder begins
//     another after 1 s, and other programs after 3 s (reconnect_state.go).
//   - If the server may just have a queue of handshakes, a holder sends a probe instead of that second setup. It begins
//     the setup once the probe shows that the first connection is lost (reconnect_probe.go), or before its lease runs
//     short. On a slow server, the same holds for a connection whose reply is late (reconnect_latereply.go).
//   - After a TLS connection has failed, the watch connects before the pool. If the server was slow to reply, the
//     watch's connection carries the pool's requests for up to a minute (reconnect_standin.go). A waiter's
//     subscription does not wait for that time to end.

// A TLS handshake costs a server as much as hundreds of commands. If clients abandon every slow handshake and begin
// another, a restarted server does nothing but handshakes. So one [tlsDialer] makes all TLS connections of a node to
// one address: for the pool, for subscriptions, and for dedicated connections.

// handshakes has a [tlsDialer] for each address. A node and its copies from [Node.Duplicate] use the same dialers.
type handshakes struct {
	node *Node // closing this node ends all the dialers

	main atomic.Pointer[tlsDialer] // the dialer to a single server, or to the primary behind sentinels

	mu      sync.Mutex
	dialers map[string]*tlsDialer // by address
	primary string                // the address that the sentinels have named last
}

// AddLeases adds count to the number of valid leases that depend on the node. count is negative for leases that have
// ended. While the number is above 0, the node dials as a holder: if a TLS handshake gets no reply, the node tries
// again after only a second.
func (n *Node) AddLeases(count int64) { n.leases.Add(count) }

// RecordTTL tells the node the TTL of a lease that depends on it. The shortest TTL so far limits how long the node
// waits for a busy TLS server before it dials again.
func (n *Node) RecordTTL(ttl time.Duration) {
	shortest := n.shortestTTL.Load()
	for (shortest == 0 || int64(ttl) < shortest) && !n.shortestTTL.CompareAndSwap(shortest, int64(ttl)) {
		shortest = n.shortestTTL.Load()
	}
}

func (n *Node) hasLeases() bool { return n.leases.Load() > 0 || n.whole != nil && n.whole.hasLeases() }

// leaseTTL is the shortest TTL that [Node.RecordTTL] has got, or 0.
func (n *Node) leaseTTL() time.Duration { return time.Duration(cmp.Or(n.whole, n).shortestTTL.Load()) }

// mainDialer is nil before the first dial, without TLS, and for a cluster.
func (n *Node) mainDialer() *tlsDialer { return n.handshakes.main.Load() }

func (n *Node) dialerTo(addr string) *tlsDialer {
	h := n.handshakes
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.dialers[addr]; d != nil {
		return d
	}
	// Start a new map when it is full, since servers that get a new address with each start would make it grow for
	// ever. A dropped dialer needs no cleanup: its setups and spare connections time out.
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

// primaryNetwork replaces "tcp" in a dial to the primary behind sentinels. go-redis calls the same dial function for
// the primary and for the sentinels, and this value lets the function tell them apart.
const primaryNetwork = "tcp to the primary"

// lookupNetwork is for a dial that only asks the sentinels for the primary, and does not connect to it.
const lookupNetwork = "no connection to the primary"

var errSwitched = errors.New("the sentinels have named another primary")

// followingPrimary wraps dial. When the wrapper is asked to dial a primary at a new address, it first aborts the
// pending TLS handshakes with the previous primary.
func (n *Node) followingPrimary(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		switch network {
		case lookupNetwork:
			n.handshakes.switchPrimary(addr)
			return nil, errors.ErrUnsupported
		case primaryNetwork:
			n.handshakes.switchPrimary(addr)
			network = "tcp"
		}
		return dial(ctx, network, addr)
	}
}

// askSentinels ends d if it dials a primary that the sentinels have replaced. A holder that waits for d does not dial,
// and so would not notice.
func (d *tlsDialer) askSentinels() {
	n := d.node
	if n.topology == Sentinel && d == n.mainDialer() {
		_, _ = DriverOf(n).client.(*redis.Client).Options().Dialer(n.life, lookupNetwork, "")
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

// primaryHook sets the network of a failover client's dials to primaryNetwork. Dials to the sentinels keep "tcp", since
// go-redis makes them with separate clients that have no hooks.
type primaryHook struct{}

func (primaryHook) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, _, addr string) (net.Conn, error) { return next(ctx, primaryNetwork, addr) }
}

func (primaryHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (primaryHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
