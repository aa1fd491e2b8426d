package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// Acquisition is one real attempt to acquire a lock, as its client saw it. Times count from
// the start of the attempt.
type Acquisition struct {
	// Timeout is how long the client waits for each node.
	TTL, Timeout time.Duration
	// Requests and Releases have an entry for each node. Only a failed attempt has Releases.
	Requests, Releases []Request
	// Elapsed is when the attempt was decided. Validity is what [lockcore.Lock.Remaining]
	// returned then, in whole milliseconds: TTL - Elapsed - Drift, or 0 if the attempt failed.
	Elapsed, Drift, Validity time.Duration
	// Shown is how far a [Moment] has come. Decided says that the outcome is part of it.
	Shown   time.Duration
	Decided bool
}

// Request is one round trip to a node.
type Request struct {
	Node       string
	Sent, Done time.Duration
	// Result is the reply in a word, or why there is none; "" if nothing was sent.
	Result string
	// Replied says that the node replied, OK that it stored or deleted the key.
	Replied, OK bool
}

const (
	// A round trip on one machine is too short to see, so the traced client gets a
	// latency from this range for each node.
	traceLatency, traceSpread = 25 * time.Millisecond, 40 * time.Millisecond
	traceTimeout              = 100 * time.Millisecond
	// longestDecision is how far the elapsed time may end after the vote that makes the quorum.
	longestDecision = traceSpread / 4
	// longestTraceTimeout ends the retries on a busy machine.
	longestTraceTimeout = 32 * traceTimeout
)

// tracer records one acquisition by a new client.
type tracer struct {
	resource string
	ttl      time.Duration
	options  []lockcore.Option
	nodes    []tracedNode
	// keep leaves the lock to expire.
	keep bool
}

type tracedNode struct {
	*lab.Node
	cut  bool
	slow time.Duration
}

func (n tracedNode) reachable() bool { return n.State() == lab.Up && !n.cut }

// SlowMotion acquires a lock of its own on the demo's Redis nodes, under the present faults, and
// returns the attempt one event at a time. With fail, that client is cut off from so many
// nodes that it gets no quorum.
func (d *Demo) SlowMotion(ctx context.Context, fail bool) (Seen, error) {
	d.breaking.Lock() // the faults stay as they are, and Stop waits
	defer d.breaking.Unlock()
	if d.life.Err() != nil {
		return Seen{}, errStopped
	}

	t := tracer{resource: "slow-motion", ttl: d.present().ttl}
	if !d.config.Quarantine {
		t.options = append(t.options, lockcore.WithDurable())
	}
	for i, n := range d.lab.Nodes() {
		cut, slow := d.links[i].State()
		t.nodes = append(t.nodes, tracedNode{n, cut, slow})
	}
	if fail {
		t.cutToMinority()
	}

	a, err := t.run(ctx, rand.New(rand.NewPCG(rand.Uint64(), 0)))
	if err != nil {
		return Seen{}, err
	}
	var seen Seen
	seen.Lines, seen.Moments = a.moments(t.resource)
	return seen, nil
}

// cutToMinority cuts the last links until the reachable nodes are one short of a quorum.
func (t *tracer) cutToMinority() {
	left := len(t.nodes) / 2
	for i, n := range t.nodes {
		if n.reachable() {
			t.nodes[i].cut = left <= 0
			left--
		}
	}
}

// run repeats the attempt with longer timeouts while nodes without a fault miss theirs: that
// would show this machine's load, and not the algorithm.
func (t *tracer) run(ctx context.Context, r *rand.Rand) (Acquisition, error) {
	step := traceSpread / time.Duration(len(t.nodes))
	latencies := make([]time.Duration, len(t.nodes))
	for i, place := range r.Perm(len(t.nodes)) {
		latencies[i] = traceLatency + step*time.Duration(place) + time.Duration(r.Int64N(int64(step/3)))
	}

	for timeout := traceTimeout; ; timeout *= 2 {
		a, err := t.attempt(ctx, timeout, latencies)
		if err != nil || !t.disturbed(a) || 2*timeout > min(longestTraceTimeout, t.ttl*3/4) {
			return a, err
		}
	}
}

// disturbed reports whether an attempt shows something that no fault explains.
func (t *tracer) disturbed(a Acquisition) bool {
	for i, n := range t.nodes {
		r := a.Requests[i]
		failed := a.Releases != nil
		lacksTimelyVote := !r.OK || r.Done >= a.Timeout
		switch {
		case r.Result == "", failed && !r.Replied && a.Releases[i].Result == "": // it waited too long to be sent
			return true
		case n.State() != lab.Up || n.slow > 0 || r.Result == resultQuarantined:
		case n.cut:
			if r.Result != resultTimeout { // the warm-up left no connection
				return true
			}
		case lacksTimelyVote || failed && !a.Releases[i].OK:
			return true
		}
	}

	decided, hasQuorum := a.quorumVote()
	return hasQuorum && (a.Validity == 0 || a.Elapsed > decided+longestDecision)
}

func (t *tracer) attempt(ctx context.Context, timeout time.Duration, latencies []time.Duration) (Acquisition, error) {
	links := make([]lab.Link, len(t.nodes))
	var nodes []*node.Node
	defer func() { node.CloseAll(nodes) }()
	for i, n := range t.nodes {
		o := linked(n.Name(), links[i].Dial)
		o.Timeout = timeout
		o.DialTimeout = timeout
		opened, err := node.Open(n.URL(), o)
		if err != nil {
			return Acquisition{}, err
		}
		nodes = append(nodes, opened)
	}

	options := append([]lockcore.Option{
		lockcore.WithOwner("alice"),
		lockcore.WithTTL(t.ttl),
		lockcore.WithNodeTimeout(timeout),
		lockcore.WithWait(0),
		lockcore.WithWatchdog(false),
	}, t.options...)
	hooks := make([]traceHook, len(nodes))
	for i, n := range t.nodes {
		hooks[i].released = make(chan struct{}, 1)
		hooks[i].skipping = n.State() != lab.Up
		nodes[i].Client().AddHook(&hooks[i])
	}

	locker, err := t.warmUp(ctx, nodes, hooks, options, timeout)
	if err != nil {
		return Acquisition{}, err
	}
	for i, n := range t.nodes {
		hooks[i].reset()
		links[i].Slow(latencies[i] + n.slow)
		if n.cut {
			links[i].Cut()
		}
	}
	return t.measure(ctx, locker, hooks, timeout)
}

// measure makes the traced attempt, and closes the Locker.
func (t *tracer) measure(
	ctx context.Context, locker *lockcore.Locker, hooks []traceHook, timeout time.Duration,
) (Acquisition, error) {
	a := Acquisition{TTL: t.ttl.Truncate(time.Millisecond), Timeout: timeout}
	a.Drift = (time.Duration(float64(t.ttl)*lockcore.DefaultDrift) + lockcore.DriftFloor).Truncate(time.Millisecond)
	start := time.Now()
	lock, err := locker.Acquire(ctx, t.resource)
	a.Elapsed = time.Since(start)

	// These bound the lock core's own start time, if the validity is TTL - elapsed - drift.
	var earliest, latest time.Time
	if err == nil {
		before := time.Now()
		a.Validity = lock.Remaining().Truncate(time.Millisecond)
		if a.Validity > 0 {
			const rounding = 2 * time.Millisecond
			a.Elapsed = a.TTL - a.Drift - a.Validity
			earliest = before.Add(-a.Elapsed)
			latest = time.Now().Add(rounding - a.Elapsed)
		}
		if !t.keep {
			_ = lock.Release(ctx) // or it expires
		}
	}

	// Close waits for the replies that the quorum did not need, and for the releases.
	if err := errors.Join(locker.Close(), context.Cause(ctx)); err != nil {
		return Acquisition{}, err
	}
	if a.Validity > 0 {
		if latest.Before(start) || earliest.After(lastSent(hooks).Add(time.Millisecond)) {
			return Acquisition{}, fmt.Errorf("the validity of %v does not equal TTL - elapsed - drift; "+
				"did the system clock change?", a.Validity)
		}
		start = earliest
	}

	for i, n := range t.nodes {
		a.Requests = append(a.Requests, hooks[i].acquire.since(start, n.Name()))
		if a.Validity == 0 {
			a.Releases = append(a.Releases, hooks[i].release.since(start, n.Name()))
		}
	}
	return a, nil
}

// warmUp connects, loads the scripts and resets the fencing counters, so that the traced
// attempt is one round trip to each node. It returns an idle Locker that has had its first
// acquisition, since that one waits for all nodes.
func (t *tracer) warmUp(
	ctx context.Context, nodes []*node.Node, hooks []traceHook, options []lockcore.Option, wait time.Duration,
) (*lockcore.Locker, error) {
	key := lockcore.Key(lockcore.DefaultPrefix, t.resource)
	for i, n := range t.nodes {
		if n.State() == lab.Up {
			nodes[i].Client().Del(ctx, key, lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.FenceCompanion, key))
		}
	}

	locker, err := lockcore.New(nodes, options...)
	if err != nil {
		return nil, err
	}
	lock, err := locker.Acquire(ctx, t.resource)
	if err != nil {
		// The traced attempt fails too, and shows why. Close waits for the releases.
		_ = locker.Close()
		return lockcore.New(nodes, options...)
	}
	_ = lock.Release(ctx)

	limit, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for i := range hooks {
		select {
		case <-hooks[i].released:
		case <-limit.Done():
		}
	}
	return locker, nil
}
