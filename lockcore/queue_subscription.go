package lockcore

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

const (
	// pingAfter is how long a subscription may be idle before it is tested.
	pingAfter = 3 * time.Second
	// minPingTimeout keeps a short command timeout from replacing subscriptions that are
	// only slow: handovers are missed meanwhile.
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
	yield       node.Yield
	awaitRedial func(ctx context.Context, outage time.Duration) error
	single      *singleServer // nil for none
}

// delivery is a message, or else a change of whether the server delivers.
type delivery struct {
	message    *redis.Message
	subscribed bool
}

// exchange is the state that the reader of a PubSub shares with its monitor.
type exchange struct {
	replied    chan struct{}
	subscribed atomic.Bool
	// requested is set for each SUBSCRIBE or PING, so that the server may reject it once.
	requested atomic.Bool
}

// outage is a subscription's current series of errors.
type outage struct {
	since     time.Time // zero while the server replies
	lastError time.Time
	pausesDue int // one for each connection that was attempted in vain
}

// recordError reports whether the error is an isolated one, after which the subscription reconnects at once.
func (o *outage) recordError() (isIsolated bool) {
	now := time.Now()
	isIsolated = o.since.IsZero() && now.Sub(o.lastError) >= resubscribePause
	o.since = cmp.Or(o.since, now)
	o.lastError = now
	return isIsolated
}

// deliveries yields what the server sends, until ctx ends or the client is closed.
func (s subscription) deliveries(ctx context.Context) iter.Seq[delivery] {
	return func(yield func(delivery) bool) {
		var o outage
		for ctx.Err() == nil && s.receive(ctx, yield, &o) {
			// No connection is open during a pause: a reply that waited on one would later pass for a sign of life.
			for ; o.pausesDue > 0; o.pausesDue-- {
				if s.awaitRedial(ctx, time.Since(o.since)) != nil {
					return
				}
			}
			s.single.awaitNeed(ctx, cmp.Or(o.since, time.Now()))
		}
	}
}

// subscriptionYield lets a Redlock node's subscriptions delay no renewal. Their offer outlasts the second that
// go-redis pauses between its dials after an outage. On a single node, exclusion can depend on a prompt check-in.
func (l *Locker) subscriptionYield() node.Yield {
	if len(l.voters) > 1 {
		return node.Yield{Longest: time.Minute, Offer: 1200 * time.Millisecond}
	}
	return node.Yield{Longest: 10 * time.Second, HasWaiter: l.single.hasWaiter}
}

// receive reads one PubSub, which reconnects by itself after an isolated error.
// It reports whether another PubSub is to take over.
func (s subscription) receive(ctx context.Context, yield func(delivery) bool, o *outage) bool {
	ctx, cancel := context.WithCancel(node.Yielding(ctx, s.yield))
	sub := s.server.Subscribe(ctx) // connects with the first channel, below
	x := exchange{replied: make(chan struct{}, 1)}
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer cancel()

	helpers.Go(func() {
		<-ctx.Done()
		_ = sub.Close() // ends Receive, and a write that blocks
	})
	x.requested.Store(true)
	if err := sub.Subscribe(ctx, s.channel); err != nil {
		o.recordError()
		o.pausesDue = 1
		return !isClientClosed(err)
	}
	helpers.Go(func() {
		defer cancel()
		s.monitor(ctx, sub, &x)
	})

	for isRedialing := false; ; {
		var got any
		err := node.CatchHugeReply(func() (err error) {
			got, err = sub.Receive(ctx)
			return err
		})
		_, refusal := errors.AsType[redis.Error](err)
		if err == nil || refusal {
			select {
			case x.replied <- struct{}{}:
			default:
			}
		} else if x.subscribed.Swap(false) && !yield(delivery{}) {
			return false
		}

		if err != nil {
			if ctx.Err() != nil || isClientClosed(err) {
				return ctx.Err() != nil
			}
			isIsolated := o.recordError()
			// The monitor repeats a rejected request on the same connection.
			isRejectedRequest := refusal && x.requested.Swap(false)
			if isIsolated || isRejectedRequest {
				isRedialing = !refusal
				continue
			}
			o.pausesDue = 2 // go-redis has already tried to replace a broken connection
			if isRedialing {
				o.pausesDue = 1 // as in an ordinary restart, after which waiters need the subscription soon
			}
			return !x.subscribed.Load() || yield(delivery{})
		}

		o.since = time.Time{}
		isRedialing = false
		var d delivery
		switch got := got.(type) {
		case *redis.Subscription:
			d.subscribed = got.Kind == "subscribe"
			x.subscribed.Store(d.subscribed)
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

// monitor returns when the server has not replied to a PING or SUBSCRIBE in time, or ctx ends.
func (s subscription) monitor(ctx context.Context, sub *redis.PubSub, x *exchange) {
	timer := time.NewTimer(pingAfter)
	defer timer.Stop()
	for awaitsReply := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-x.replied:
			awaitsReply = false
			timer.Reset(pingAfter)
		case <-timer.C:
			if awaitsReply {
				return
			}
			awaitsReply = true
			x.requested.Store(true)
			// A command that cannot be sent gets no reply, so its error adds nothing.
			if x.subscribed.Load() {
				_ = sub.Ping(ctx)
			} else {
				_ = sub.Subscribe(ctx, s.channel) // a busy server may have refused it
			}
			timer.Reset(s.pingTimeout)
		}
	}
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
