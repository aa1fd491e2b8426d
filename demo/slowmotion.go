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
	traceTTL = lockcore.DefaultTTL
	// A round trip on one machine is too short to see, so the traced client gets a
	// latency from this range for each node.
	traceLatency, traceSpread = 25 * time.Millisecond, 40 * time.Millisecond
	traceTimeout              = 100 * time.Millisecond
	// longestDecision is how far the elapsed time may end after the vote that makes the quorum.
	longestDecision = traceSpread / 4
	// longestTraceTimeout ends the retries on a busy machine.
	longestTraceTimeout = 32 * traceTimeout
)

// tracer records one acquisition by a new client, which leaves the lock to expire.
type tracer struct {
	resource string
	nodes    []tracedNode
}

type tracedNode struct {
	*lab.Node
	cut bool
}

// cutToMinority cuts the last links, so that the reachable nodes are one short of a quorum.
func (t *tracer) cutToMinority() {
	for i := lockcore.Quorum(len(t.nodes)) - 1; i < len(t.nodes); i++ {
		t.nodes[i].cut = true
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
		if err != nil || !t.disturbed(a) || 2*timeout > longestTraceTimeout {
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

	options := []lockcore.Option{
		lockcore.WithOwner("alice"),
		lockcore.WithTTL(traceTTL),
		lockcore.WithNodeTimeout(timeout),
		lockcore.WithWait(0),
		lockcore.WithWatchdog(false),
		lockcore.WithDurable(),
	}
	hooks := make([]traceHook, len(nodes))
	for i := range nodes {
		hooks[i].released = make(chan struct{}, 1)
		nodes[i].Client().AddHook(&hooks[i])
	}

	locker, err := t.warmUp(ctx, nodes, hooks, options, timeout)
	if err != nil {
		return Acquisition{}, err
	}
	for i, n := range t.nodes {
		hooks[i].reset()
		links[i].Slow(latencies[i])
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
	a := Acquisition{TTL: traceTTL, Timeout: timeout}
	a.Drift = (time.Duration(float64(traceTTL)*lockcore.DefaultDrift) + lockcore.DriftFloor).Truncate(time.Millisecond)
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
	for _, n := range nodes {
		n.Client().Del(ctx, key, lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.FenceCompanion, key))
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
