package redis

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

const (
	// nameCost is the server time that one notification is assumed to take, including the read of its key. Tracking may
	// use only a share of the server's time. A burst of writes may use up to burst seconds' worth of that share at
	// once.
	nameCost, burst = 10 * time.Microsecond, 5
	// maxPendingBytes bounds the bytes of names that wait for the next poll.
	maxPendingBytes = 8 << 20
)

// Why tracking is off. The texts are fixed, so that no secret can be in them.
const (
	trackingRefused   = "the server or its ACL rejects CLIENT TRACKING"
	trackingNoWait    = "the server or its ACL rejects WAIT, which limits tracking"
	trackingBroken    = "the tracking connection failed"
	trackingOverrun   = "notifications exceed the scan budget"
	trackingUnread    = "notifications were not processed in time"
	trackingSuspended = "dlock was suspended"
	trackingNoMemory  = "the server is near maxmemory"
	trackingNoInfo    = "INFO does not report the server's free memory"
	trackingNoPrefix  = "a pattern has no fixed prefix"
)

// credit is a token bucket of notifications.
type credit struct {
	// rate is the tokens that are added per second. left is the number of tokens as of the time in the field at.
	rate, left float64
	at         time.Time
}

func (c *credit) spend(n int, now time.Time) (affordable bool) {
	c.left = min(burst*c.rate, c.left+c.rate*now.Sub(c.at).Seconds()) - float64(n)
	c.at = now
	return c.left >= 0
}

// tracker is one connection on which a server reports written keys, by CLIENT TRACKING and by
// keyspace notifications. A tracker never reconnects, because names would be lost unnoticed.
type tracker struct {
	match, prefixes, patterns []string
	now                       func() time.Time
	settled                   chan struct{} // closed once the server has confirmed the setup, or the tracker has ended
	close                     func()

	mu                 sync.Mutex
	started            time.Time // when the server confirmed the setup; zero until then
	since              time.Time // the start of tracking without a gap
	lastReceived       time.Time // when the server last sent anything, which it does at the end of each lease
	tracks, subscribed bool
	names              map[string]struct{}
	bytes              int
	tracked            credit
	deadline           time.Time // the time by which drain must be called again, or else the tracker ends
	ended              time.Time
	why                string // why it has ended, "" while it runs
	notices
}

// startTracker starts a tracker that receives written keys in a goroutine until ctx ends. It returns without waiting
// for the connection.
func (srv *server) startTracker(ctx context.Context, match, prefixes, patterns []string, budget float64) *tracker {
	ctx, cancel := context.WithCancel(ctx)
	full := credit{rate: budget / nameCost.Seconds()}
	t := &tracker{
		match:    match,
		prefixes: prefixes,
		patterns: patterns,
		now:      srv.Now,
		settled:  make(chan struct{}),
		close:    cancel,
		tracked:  full,
		notices:  notices{credit: full, written: make(map[string]struct{})},
	}

	terms := func() (time.Duration, []string) {
		lease := leaseFor(srv.known())
		t.mu.Lock()
		defer t.mu.Unlock()
		return lease, t.wanted(patterns, t.now())
	}
	go func() {
		t.stop(t.receive(ctx, srv.node, node.Interest{Prefixes: prefixes, Patterns: patterns, Terms: terms}))
	}()
	return t
}

// receive collects names until the connection must end, and returns why.
func (t *tracker) receive(ctx context.Context, n *node.Node, interest node.Interest) (why string) {
	l, err := n.Listen(ctx, interest)
	if err == nil {
		why = t.confirm(l)
	}
	for err == nil && why == "" {
		var notice node.Notice
		if notice, err = l.Next(); err == nil {
			why = t.add(notice)
		}
	}

	staged, _ := errors.AsType[*node.StageError](err)
	switch kind := node.Classify(err); {
	case err == nil:
		return why
	case staged == nil || kind != node.Forbidden && kind != node.Refused:
		return trackingBroken
	case staged.Stage == "WAIT":
		return trackingNoWait
	}
	return trackingRefused
}

func (t *tracker) confirm(l *node.Listener) (why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tracks = l.Tracks
	t.subscribed = len(l.Patterns) > 0
	if t.why != "" || !t.tracks && !t.subscribed {
		return trackingRefused
	}
	t.started = t.now()
	t.since = t.now()
	t.lastReceived = t.now()
	close(t.settled)
	return ""
}

// add records the written keys that one message from the server reports, for the next call of drain. It returns "", or
// the reason why tracking must stop, such as too many writes.
func (t *tracker) add(n node.Notice) (why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	t.lastReceived = now
	flushed := n.Written != nil && len(n.Written) == 0 // after a flush, the server names no keys
	switch {
	case !t.tracked.spend(len(n.Written), now):
		return trackingOverrun
	case t.bytes > maxPendingBytes, !t.deadline.IsZero() && now.After(t.deadline):
		return trackingUnread
	case n.Gap, flushed:
		t.since = now
	case n.Channel != "":
		// The key of a keyspace notification counts as written too. That finds new locks on a server that rejects
		// CLIENT TRACKING.
		matches := func(key string) bool { return dialect.MatchesAny(t.match, key) }
		if key, ok := t.take(n.Channel, n.Message, matches, now); ok && len(t.prefixes) > 0 {
			n.Written = []string{key}
		}
	}

	if t.names == nil {
		t.names = make(map[string]struct{})
	}
	for _, name := range n.Written {
		if _, ok := t.names[name]; !ok {
			t.names[name] = struct{}{}
			t.bytes += len(name)
		}
	}
	return ""
}

// drain returns the names that were written since the last call. It must be called again within the duration next, or
// else tracking ends. That stops tracking when polls have stopped, because dlock's output is blocked or the server is
// no longer part of the deployment.
func (t *tracker) drain(next time.Duration) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	names := slices.Collect(maps.Keys(t.names))
	t.names = nil
	t.bytes = 0
	t.deadline = t.now().Add(next)
	return names
}

// stop closes the connection. The first reason is kept.
func (t *tracker) stop(why string) {
	t.mu.Lock()
	if t.why == "" {
		// The pending names are dropped. Tracking may be ending because of too many writes, and reading all those keys
		// would exceed the scan's share of the server's time.
		t.why = why
		t.ended = t.now()
		t.names = nil
		if t.started.IsZero() {
			close(t.settled)
		}
	}
	t.mu.Unlock()
	t.close()
}

// tracking returns the time since which the server has reported every write without a gap. If tracking has ended or was
// rejected, why has the reason.
func (t *tracker) tracking() (since time.Time, why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.why == "" && t.subscribed && !t.tracks {
		return time.Time{}, trackingRefused
	}
	return t.since, t.why
}

// coverage returns which writes are known to have been reported by the time drained. It covers nothing if the
// connection has been silent for too long, even if it has not timed out yet.
func (t *tracker) coverage(drained time.Time) coverage {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.why != "" || !t.tracks || drained.Sub(t.lastReceived) > longestLease/2 {
		return coverage{}
	}
	return coverage{prefixes: t.prefixes, since: t.since, drained: drained}
}

// end returns when and why the tracker ended, and how long it ran.
func (t *tracker) end() (at time.Time, lasted time.Duration, why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.started.IsZero() {
		lasted = t.ended.Sub(t.started)
	}
	return t.ended, lasted, t.why
}

// trackedPrefixes returns the text before the first wildcard of each glob, and whether every glob has such a prefix. It
// omits a prefix that begins with another prefix, since CLIENT TRACKING rejects overlapping prefixes.
func trackedPrefixes(globs []string) (prefixes []string, all bool) {
	all = true
	for _, glob := range globs {
		var prefix []byte
		for i := 0; i < len(glob) && strings.IndexByte("*?[", glob[i]) < 0; i++ {
			if glob[i] == '\\' && i+1 < len(glob) {
				i++
			}
			prefix = append(prefix, glob[i])
		}
		if len(prefix) == 0 {
			all = false
		} else {
			prefixes = append(prefixes, string(prefix))
		}
	}

	slices.Sort(prefixes)
	var shortest []string
	for _, prefix := range prefixes {
		if len(shortest) == 0 || !strings.HasPrefix(prefix, shortest[len(shortest)-1]) {
			shortest = append(shortest, prefix)
		}
	}
	return shortest, all
}
