package who

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/lockcore/node"
)

// turn lets only one node of a deployment run MONITOR at a time. A large value stalls each node that does, and a Redlock
// survives that only on a minority. Every [stream] takes the turn before its first request, and all sessions of this
// process share it. The shards of a Cluster are one node. It is safe for concurrent use.
type turn struct {
	mu      sync.Mutex
	node    string // the address of the one that had it last
	streams int
	// until is when the server ends a sample that dlock has abandoned. A closed connection proves nothing, since
	// the node may not have noticed.
	until time.Time
}

var turns sync.Map // by the addresses of a deployment

func turnOf(nodes []*node.Node) *turn {
	var addrs []string
	for _, n := range nodes {
		addrs = append(addrs, n.Addr())
	}
	slices.Sort(addrs)
	shared, _ := turns.LoadOrStore(strings.Join(addrs, " "), new(turn))
	return shared.(*turn)
}

// take waits until no other node can be running MONITOR. Unless it fails, call [turn.leave].
func (t *turn) take(ctx context.Context, node string) error {
	for !t.tryTake(node, time.Now()) {
		if err := sleep(ctx, shortestSample); err != nil {
			return err
		}
	}
	return nil
}

func (t *turn) tryTake(node string, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	isBusy := t.streams > 0 || now.Before(t.until)
	if isBusy && node != t.node {
		return false
	}
	t.node = node
	t.streams++
	return true
}

// samplesOn returns how many samples of this process a node may be running.
func (t *turn) samplesOn(node string, now time.Time) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case node != t.node:
		return 0
	case now.Before(t.until):
		return t.streams + 1
	}
	return t.streams
}

// leave ends a stream whose samples are over at a time, which is zero if the server has confirmed their end.
func (t *turn) leave(until time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.streams--
	if until.After(t.until) {
		t.until = until
	}
}
