package lockcore

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// handoffListener receives the grants that nodes publish when a release hands a lock
// over to a waiter of this Locker. All waiters share one subscription per node, which
// the first Acquire that may wait starts. Polling finds the grants that it misses.
type handoffListener struct {
	channel string
	once    sync.Once
	// ready[i] is true while node i is known to deliver to us. Queueing
	// earlier would get the waiter dropped for having no subscriber. For the
	// servers of a cluster, shards has this state.
	ready  []atomic.Bool
	shards sync.Map // from *node.Node to *atomic.Bool

	mu       sync.Mutex
	handlers map[string]func(node int, fence int64) // by token
}

func newHandoffListener(prefix string, nodes int) *handoffListener {
	return &handoffListener{
		channel:  prefix + wakeName + ":" + uuid.NewString(),
		ready:    make([]atomic.Bool, nodes),
		handlers: make(map[string]func(int, int64)),
	}
}

// register sets the handler for hand-overs to a token, replacing any earlier one.
func (h *handoffListener) register(token string, handler func(node int, fence int64)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.handlers[token] = handler
}

// unregister removes a token's handler. A later hand-over to the token is released.
func (h *handoffListener) unregister(token string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.handlers, token)
}

// isRegistered reports whether a token is one that this Locker holds or is acquiring with.
func (h *handoffListener) isRegistered(token string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.handlers[token] != nil
}

// startSubscriptions starts the subscriptions, once, and does not wait for them.
func (l *Locker) startSubscriptions() {
	l.handoffs.once.Do(func() {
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
		l.listen(ctx, i, v.Client(), &l.handoffs.ready[i])
		return
	}
	listening := make(map[*node.Node]context.CancelFunc)
	for ctx.Err() == nil {
		present, changed, err := v.Shards(ctx)
		if err == nil {
			for shard, stop := range listening {
				if !slices.Contains(present, shard) {
					stop()
					l.handoffs.shards.Delete(shard)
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
				l.handoffs.shards.Store(shard, ready)
				l.background.Go(func() { l.listen(ctx, i, shard.Client(), ready) })
			}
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

// A cluster may gain masters that nothing of ours was sent to: every shardCheck
// some servers are asked for them.
const (
	shardCheck  = 5 * time.Second
	shardsAsked = 3
)

// delivers reports whether the server of a key on node i is known to deliver to us.
func (l *Locker) delivers(i int, key string) bool {
	if l.voters[i].Topology() != node.Cluster {
		return l.handoffs.ready[i].Load()
	}
	ready, ok := l.handoffs.shards.Load(l.voters[i].KnownServerFor(key))
	return ok && ready.(*atomic.Bool).Load()
}

// listen handles the messages of one server until ctx ends. ready is true while that
// server delivers.
func (l *Locker) listen(ctx context.Context, i int, server subscriber, ready *atomic.Bool) {
	s := subscription{server: server, channel: l.handoffs.channel, pingTimeout: max(minPingTimeout, l.voters[i].Timeout())}
	if l.cfg.faults.noPingTimeout {
		s.pingTimeout = 24 * time.Hour
	}
	deliveries := s.deliveries(ctx)
	if l.voters[i].Borrowed() {
		// The program's dialer may heed no context, and must not hold up Close.
		deliveries = detached(ctx, deliveries)
	}
	for d := range deliveries {
		if d.message == nil {
			ready.Store(d.subscribed)
		} else if g := l.voters[i].restartGuard; g == nil || g.trusted() {
			l.handleHandoff(i, d.message.Payload)
		}
	}
	ready.Store(false)
}

// detached yields the messages and ends with ctx, without waiting for their source to end.
func detached(ctx context.Context, messages iter.Seq[delivery]) iter.Seq[delivery] {
	return func(yield func(delivery) bool) {
		passed := make(chan delivery)
		go func() {
			for message := range messages {
				select {
				case passed <- message:
				case <-ctx.Done():
				}
			}
		}()
		for {
			select {
			case message := <-passed:
				if !yield(message) {
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}
}

// handleHandoff handles a message from serve in common.lua: granted FENCE TOKEN KEY. Any
// client that may publish can send anything here. A grant to a token without a handler
// is answered with a release of exactly that token, which is harmless if the token holds
// nothing.
func (l *Locker) handleHandoff(i int, payload string) {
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
	l.handoffs.mu.Lock()
	handler := l.handoffs.handlers[fields[2]]
	l.handoffs.mu.Unlock()
	_, mine := strings.CutPrefix(fields[3], l.cfg.prefix)
	cluster := l.voters[i].Topology() == node.Cluster
	switch {
	case handler != nil && !cluster:
		handler(i, fence)
		return
	case !mine:
		return
	case handler != nil:
		// Servers of a cluster pass on what any of them publishes, also where
		// the one that has the lock found no subscriber and granted nothing.
		l.voters[i].told(newEntry(&l.cfg, l.marker, fields[3], token, ""), fence, func(ok bool, err error) {
			if ok {
				handler(i, fence)
			}
		})
		return
	}
	// An abandoned attempt was served after all.
	l.voters[i].release(newEntry(&l.cfg, l.marker, fields[3], token, ""), 0, 0, noGap, 0, func(answer) {})
}

const (
	// pingAfter is how long a subscription may be idle before it is tested.
	pingAfter = 3 * time.Second
	// minPingTimeout keeps a short command timeout from replacing subscriptions that are
	// only slow: hand-overs are missed meanwhile.
	minPingTimeout   = time.Second
	resubscribePause = 100 * time.Millisecond
)

type subscriber interface {
	Subscribe(ctx context.Context, channels ...string) *redis.PubSub
}

// subscription is a channel on one server. The health check of go-redis only writes its
// PING, which succeeds for many minutes on a connection that a firewall has dropped.
// This one waits for the reply, and replaces the connection if there is none.
type subscription struct {
	server      subscriber
	channel     string
	pingTimeout time.Duration
}

// delivery is a message, or else a change of whether the server delivers.
type delivery struct {
	message    *redis.Message
	subscribed bool
}

// deliveries yields what the server sends, until ctx ends or the client is closed.
func (s subscription) deliveries(ctx context.Context) iter.Seq[delivery] {
	return func(yield func(delivery) bool) {
		for ctx.Err() == nil && s.receive(ctx, yield) {
		}
	}
}

// receive reads one PubSub, which reconnects by itself after errors that it notices.
// It reports whether another PubSub is to take over.
func (s subscription) receive(ctx context.Context, yield func(delivery) bool) bool {
	ctx, cancel := context.WithCancel(ctx)
	sub := s.server.Subscribe(ctx) // connects with the first channel, below
	replied := make(chan struct{}, 1)
	var subscribed atomic.Bool
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer cancel()
	helpers.Go(func() {
		<-ctx.Done()
		_ = sub.Close() // ends Receive, and a write that blocks
	})
	_ = sub.Subscribe(ctx, s.channel) // after an error Receive connects and subscribes again
	helpers.Go(func() {
		defer cancel()
		s.monitor(ctx, sub, replied, &subscribed)
	})

	for failures := 0; ; {
		var got any
		err := node.CatchHugeReply(func() (err error) { got, err = sub.Receive(ctx); return err })
		if _, refusal := errors.AsType[redis.Error](err); err == nil || refusal {
			select {
			case replied <- struct{}{}:
			default:
			}
		} else if subscribed.Swap(false) && !yield(delivery{}) {
			return false
		}
		if err != nil {
			if ctx.Err() != nil || isClientClosed(err) {
				return ctx.Err() != nil
			}
			failures++
			if failures > 1 {
				select {
				case <-time.After(resubscribePause):
				case <-ctx.Done():
				}
			}
			continue
		}
		failures = 0
		var d delivery
		switch got := got.(type) {
		case *redis.Subscription:
			d.subscribed = got.Kind == "subscribe"
			subscribed.Store(d.subscribed)
		case *redis.Message:
			d.message = got
		default:
			continue
		}
		if !yield(d) {
			return false
		}
	}
}

// monitor returns when the server has not replied to a probe in time, or ctx ends.
func (s subscription) monitor(ctx context.Context, sub *redis.PubSub, replied <-chan struct{}, subscribed *atomic.Bool) {
	timer := time.NewTimer(pingAfter)
	defer timer.Stop()
	for probed := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-replied:
			probed = false
			timer.Reset(pingAfter)
		case <-timer.C:
			if probed {
				return
			}
			probed = true
			// A probe that cannot be sent gets no reply, so its error adds nothing.
			if subscribed.Load() {
				_ = sub.Ping(ctx)
			} else {
				_ = sub.Subscribe(ctx, s.channel) // a busy server may have refused it
			}
			timer.Reset(s.pingTimeout)
		}
	}
}
