package lockcore

import (
	"context"
	"sync"
	"time"
)

// A failover moves a node's commands to the new primary, but leaves its subscription on the old server
// without an error. A release would drop this Locker's waiters as dead. So while they are queued, the Locker
// asks the server that gets its commands whether that has the subscription. Exclusion does not depend on this.

const (
	subscriptionCheckPeriod = time.Second
	// A proxy may lead every subscription to a replica. Waiters poll during the pause.
	longestResubscribePause = 10 * time.Second
)

// subscribedStep reads no key. It declares the queue's, by which a proxy selects the server.
var subscribedStep = stepOf(2, "subscribed")

// requestCheck has the subscription on a node checked, since the node has queued an entry's token.
func (h *handoverListener) requestCheck(node int, e *entry) {
	select {
	case h.queued[node] <- e.keys[subscribedStep.key]:
	default: // a check is due already
	}
}

// listenOnPrimary listens to node i until ctx ends, and replaces a subscription that is on another server.
func (l *Locker) listenOnPrimary(ctx context.Context, i int) {
	var pause time.Duration
	for {
		listening, stop := l.handovers.places[i].take(ctx)
		var listener sync.WaitGroup
		listener.Go(func() { l.listen(listening, i, l.voters[i].Client(), &l.handovers.ready[i]) })
		wasOnPrimary := l.awaitMisplacedSubscription(listening, i)
		stop()
		listener.Wait()

		if wasOnPrimary {
			pause = 0
		}
		if l.sleep(ctx, pause) != nil || l.isClosed() {
			return
		}
		pause = min(max(2*pause, resubscribePause), longestResubscribePause)
	}
}

// awaitMisplacedSubscription returns when the primary of node i lacks a confirmed subscription, or ctx ends.
func (l *Locker) awaitMisplacedSubscription(ctx context.Context, i int) (wasOnPrimary bool) {
	v := &l.voters[i]
	for {
		var key string
		select {
		case key = <-l.handovers.queued[i]:
		case <-ctx.Done():
			return wasOnPrimary
		}
		if !l.handovers.ready[i].Load() {
			continue
		}

		reply, err := v.stepOn(key, subscribedStep.script, v.channel)()
		if err == nil && reply.rest == "0" {
			return wasOnPrimary
		}
		wasOnPrimary = wasOnPrimary || err == nil
		if l.sleep(ctx, subscriptionCheckPeriod) != nil {
			return wasOnPrimary
		}
	}
}
