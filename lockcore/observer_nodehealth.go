package lockcore

import (
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// nodeHealth tells observers when a node stops replying to the lock's requests, and when it replies again.
// A nil one does nothing.
type nodeHealth struct {
	name      string
	observers observers

	mu             sync.Mutex
	newest         time.Time // when the request was sent that failure is from
	failure        error     // nil while the node replies
	reportedFailed bool
	isReporting    bool
}

// newNodeHealth returns nil if no observer is interested.
func newNodeHealth(name string, all observers) *nodeHealth {
	if !slices.ContainsFunc(all, func(o Observer) bool { return o.NodeFailed != nil || o.NodeReturned != nil }) {
		return nil
	}
	return &nodeHealth{name: name, observers: all}
}

// ofShard returns the health of one of a cluster's servers, which fail separately.
func (h *nodeHealth) ofShard(server *node.Node) *nodeHealth {
	if h == nil {
		return nil
	}
	return newNodeHealth(h.name+" ("+server.Addr()+")", h.observers)
}

// update takes the result of a request. Most error replies show neither state: a full server rejects
// acquisitions and accepts renewals, so it would fail and return all the time.
func (h *nodeHealth) update(sent time.Time, err error) {
	if h == nil || isClientClosed(err) {
		return
	}
	kind := node.Classify(err)
	switch {
	case kind == node.OK, redis.HasErrorPrefix(err, "NOSCRIPT"):
		err = nil
	case kind != node.Unreachable && kind != node.TimedOut && kind != node.Unauthorized:
		return
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	if sent.Before(h.newest) {
		return
	}
	h.newest = sent
	h.failure = err
	if h.hasChanged() && !h.isReporting {
		h.isReporting = true
		go h.report()
	}
}

func (h *nodeHealth) hasChanged() bool { return h.reportedFailed != (h.failure != nil) }

// report runs on one goroutine at a time, so that the events alternate and no request waits for an observer.
func (h *nodeHealth) report() {
	h.mu.Lock()
	for h.hasChanged() {
		failure := h.failure
		h.reportedFailed = failure != nil
		h.mu.Unlock()
		h.observers.nodeChanged(h.name, failure)
		h.mu.Lock()
	}
	h.isReporting = false
	h.mu.Unlock()
}
