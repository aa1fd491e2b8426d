package lockcore

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"dlock/lockcore/node"
)

// handoverListener receives the grants that nodes publish when a release hands a lock
// over to a waiter of this Locker. All waiters share one subscription per node, which
// the first Acquire that may wait starts. Polling finds the grants that it misses.
type handoverListener struct {
	once sync.Once
	// ready[i] is true while node i is known to deliver to us. Queueing
	// earlier would get the waiter dropped for having no subscriber. For the
	// servers of a cluster, shards has this state.
	ready  []atomic.Bool
	shards sync.Map // from *node.Node to *atomic.Bool
	// queued[i] has the key of a queue that a waiter has joined on node i, see requestCheck.
	queued []chan string
	// places[i] is that of the subscription on node i. Only a single server has it vacated.
	places []place

	mu       sync.Mutex
	handlers map[string]handoverHandler // by token
}

type handoverHandler struct {
	attempt *attempt // a token that is attached again has another one
	handle  func(node int, fence int64)
}

func newChannel(prefix string) string { return prefix + wakeName + ":" + uuid.NewString() }

func newHandoverListener(nodes int) *handoverListener {
	queued := make([]chan string, nodes)
	for i := range queued {
		queued[i] = make(chan string, 1)
	}
	return &handoverListener{
		queued:   queued,
		places:   make([]place, nodes),
		ready:    make([]atomic.Bool, nodes),
		handlers: make(map[string]handoverHandler),
	}
}

// register sets the handler for handovers to an attempt's token, replacing any earlier one.
func (h *handoverListener) register(a *attempt, handle func(node int, fence int64)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.handlers[a.entry.token] = handoverHandler{attempt: a, handle: handle}
}

// unregister removes a token's handler. A later handover to the token is released.
func (h *handoverListener) unregister(token string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.handlers, token)
}

// unregisterOwn is unregister, unless another attempt has the token by now.
func (h *handoverListener) unregisterOwn(a *attempt) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.handlers[a.entry.token].attempt == a {
		delete(h.handlers, a.entry.token)
	}
}

// isRegistered reports whether a token is one that this Locker holds or is acquiring with.
func (h *handoverListener) isRegistered(token string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.handlers[token].handle != nil
}

// hasTokens reports whether this Locker holds or awaits any lock.
func (h *handoverListener) hasTokens() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.handlers) > 0
}

// startSubscriptions starts the subscriptions, once, and does not wait for them.
func (l *Locker) startSubscriptions() {
	l.handovers.once.Do(func() {
		for i, v := range l.voters {
			l.background.Go(func() { l.subscribe(i, v) })
		}
	})
}

// subscribe listens to one node until the Locker is closed. A cluster needs a
// subscription on each primary: PUBLISH counts only the listeners on the server that
// hands over, and which server that is depends on the key.
func (l *Locker) subscribe(i int, v voter) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	l.background.Go(func() {
		select {
		case <-l.closing:
			cancel()
		case <-ctx.Done():
		}
	})

	if v.Topology() != node.Cluster {
		l.listenOnPrimary(ctx, i)
		return
	}
	l.subscribeToShards(ctx, i, v)
}

// subscribeToShards keeps a subscription on each primary of a cluster until ctx ends.
func (l *Locker) subscribeToShards(ctx context.Context, i int, v voter) {
	listening := make(map[*node.Node]context.CancelFunc)
	for ctx.Err() == nil {
		present, changed, err := v.Shards(ctx)
		if err == nil {
			l.updateListeners(ctx, i, listening, present)
		}

		check := time.NewTimer(shardCheck)
		select {
		case <-ctx.Done():
		case <-changed:
		case <-check.C:
			var some []string
			for shard := range listening {
				some = append(some, shard.Addr())
				if len(some) == shardsAsked {
					break
				}
			}
			_, _ = v.Primaries(ctx, some...) // what it finds changes the shards
		}
		check.Stop()
	}
	for _, stop := range listening {
		stop()
	}
}

// updateListeners stops listening to the shards that are gone, and starts listening to new ones.
func (l *Locker) updateListeners(
	ctx context.Context, i int, listening map[*node.Node]context.CancelFunc, present []*node.Node,
) {
	for shard, stop := range listening {
		if !slices.Contains(present, shard) {
			stop()
			l.handovers.shards.Delete(shard)
			delete(listening, shard)
		}
	}

	for _, shard := range present {
		if listening[shard] != nil {
			continue
		}
		ctx, stop := context.WithCancel(ctx)
		listening[shard] = stop
		ready := new(atomic.Bool)
		l.handovers.shards.Store(shard, ready)
		l.background.Go(func() { l.listen(ctx, i, shard.Client(), ready) })
	}
}

// A cluster may gain primaries to which this client has sent nothing. So shardsAsked servers are
// queried for the primaries every shardCheck.
const (
	shardCheck  = 5 * time.Second
	shardsAsked = 3
)

// delivers reports whether the server of a key on node i is known to deliver to us.
func (l *Locker) delivers(i int, key string) bool {
	if l.voters[i].Topology() != node.Cluster {
		return l.handovers.ready[i].Load()
	}
	ready, ok := l.handovers.shards.Load(l.voters[i].KnownServerFor(key))
	return ok && ready.(*atomic.Bool).Load()
}

// listen handles the messages of one server until ctx ends. ready is true while that
// server delivers.
func (l *Locker) listen(ctx context.Context, i int, server subscriber, ready *atomic.Bool) {
	s := subscription{
		server:      server,
		channel:     l.voters[i].channel,
		pingTimeout: max(minPingTimeout, l.voters[i].Timeout()),
		yield:       l.subscriptionYield(),
		awaitRedial: l.awaitRedial,
		single:      l.single,
	}

	deliveries := s.deliveries(ctx)
	if l.voters[i].Borrowed() {
		// The program's dialer may heed no context, and must not hold up Close.
		deliveries = detached(ctx, deliveries)
	}
	wasSubscribed := false
	for d := range deliveries {
		if d.subscribed && wasSubscribed && l.single == nil { // a single server has its watch for this
			l.checkPool(ctx, i)
		}
		wasSubscribed = wasSubscribed || d.subscribed

		if d.message == nil {
			ready.Store(d.subscribed)
		} else if g := l.voters[i].restartGuard; g == nil || g.trusted() {
			l.handleHandover(i, d.message.Payload)
		}
	}
	ready.Store(false)
}

// unproven takes the place of the fencing token in a handover that is no vote. The waiter asks the node instead.
const unproven = 0

// handleHandover handles a message from serve in common.lua: granted +FENCE TOKEN KEY. Any
// client that may publish can send anything here. A grant to a token without a handler
// is answered with a release of exactly that token, which is harmless if the token holds
// nothing.
func (l *Locker) handleHandover(i int, payload string) {
	fields := strings.SplitN(payload, " ", 4)
	if len(fields) != 4 || fields[0] != "granted" {
		return
	}
	fence, err := strconv.ParseInt(fields[1], 10, 64)
	if err != nil {
		return
	}
	token, ok := ParseToken(fields[2])
	if !ok {
		return
	}

	l.handovers.mu.Lock()
	handler := l.handovers.handlers[fields[2]].handle
	l.handovers.mu.Unlock()

	// Only the sign says that the grant is stored, see serve in common.lua.
	isMarked := strings.HasPrefix(fields[1], "+")
	// A cluster passes on the messages of all its servers, also of one that has lost the lock's slot.
	isFromAnyServer := l.voters[i].Topology() == node.Cluster
	if !isMarked || isFromAnyServer || l.single.doubtsHandovers() {
		fence = unproven
	}

	switch {
	case handler != nil:
		handler(i, fence)
	case strings.HasPrefix(fields[3], l.cfg.prefix):
		// An abandoned attempt was served after all.
		l.voters[i].release(newEntry(&l.cfg, l.marker, fields[3], token), 0, 0, noGap, 0, func(answer) {})
	}
}
