package lockcore_test

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/testdata/seedtest"
)

const (
	faultPlannedFailover = "FAILOVER with queued waiters"
	waitersAtFailover    = 3
	grantsAfterFailover  = 40
)

// A planned failover leaves subscriptions on the old primary.
// They still receive messages there, but PUBLISH on the new primary does not count them.
// No write is lost, so an overlap or a fencing token out of order is a fault of the lock.
//
// The test does not call Parallel, for the reason given at newHistory.
func TestHistoriesWithPlannedFailovers(t *testing.T) {
	if testing.Short() {
		t.Skip("takes several seconds")
	}
	onEachFailoverSetup(t, func(t *testing.T, p *replicatedPair) {
		h := newHistoryOnPair(t, p, seedtest.Seed(t))
		defer h.judge() // an overlap may explain why the history did not finish
		h.workDuring(func() {
			for range labtest.Size(1, 5) {
				p.swapRoles(lockcore.Key(lockcore.DefaultPrefix, "r0"), waitersAtFailover)
				p.redirect()
				h.net.count(faultPlannedFailover)
				h.awaitGrants(grantsAfterFailover)
			}
		})
	})
}

func newHistoryOnPair(t *testing.T, p *replicatedPair, seed uint64) *history {
	h := &history{t: t}
	h.plan = plan{
		seed: seed, nodes: 1, clients: 12, resources: 1, rounds: 1 << 30,
		// The queue must outlive FAILOVER's pause of up to a second.
		// With a TTL over 10 s, a waiter would not rely on a handover's message.
		ttl:         2 * time.Second,
		nodeTimeout: time.Second,
		latency:     200 * time.Microsecond,
		durable:     p.durable,
		brisk:       true,
	}
	h.book = newBook()
	h.tolerance = labtest.Patience
	h.stop = make(chan struct{})

	if p.borrowed {
		// A client borrows one node for each site. It bypasses the link, since go-redis inspects its sockets.
		h.net = newNetwork(h.plan.seed, nil)
		h.lend = func(string, *link) *redis.Client { return p.applicationClient() }
		return h
	}

	// As with a cluster, all sites belong to the one node of the URL.
	h.cluster = p.url
	h.servers = p.addrs
	var dials []func(context.Context) (net.Conn, error)
	for _, addr := range p.addrs {
		dials = append(dials, func(ctx context.Context) (net.Conn, error) { return p.dial(ctx, "tcp", addr) })
	}
	h.net = newNetwork(h.plan.seed, dials...)
	return h
}

// workDuring keeps the clients at work until nemesis ends. Unlike run, it does not depend on the machine's speed.
func (h *history) workDuring(nemesis func()) {
	var working sync.WaitGroup
	defer working.Wait()
	defer close(h.stop)
	for i := range h.plan.clients {
		c := h.newClient(i, rand.New(rand.NewPCG(h.plan.seed, 100+uint64(i))))
		working.Go(func() {
			defer c.close()
			c.work()
		})
	}
	// A client that starts after the failover would have no connection to the old primary.
	for i := range h.plan.clients {
		eventually(h.t, "a grant to each client", func() bool { return h.servedClients() > i })
	}
	nemesis()
}

func (h *history) servedClients() int {
	h.book.mu.Lock()
	defer h.book.mu.Unlock()
	served := make(map[string]bool)
	for _, g := range h.book.grants {
		served[g.client] = true
	}
	return len(served)
}

// awaitGrants gives each further grant its own time limit, so that only a history without progress fails.
func (h *history) awaitGrants(count int) {
	h.t.Helper()
	before := h.granted()
	for i := range count {
		eventually(h.t, "another grant", func() bool { return h.granted() > before+i })
	}
}
