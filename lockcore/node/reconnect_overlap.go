package node

import (
	"context"
	"net"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// In an outage that drops packets, a dial notices that the server is back only when the kernel repeats its SYN, which
// takes a second or more. Redialing with a short timeout would be quicker, but could never connect to a distant server.
// So new dials are started while the earlier ones are still waiting.

const (
	dialEvery = 100 * time.Millisecond
	maxDials  = 8
)

// overlappingDials runs several dials at once to get one connection. Only the goroutine that calls run uses its fields.
type overlappingDials struct {
	dial  func(context.Context) (net.Conn, error)
	limit time.Duration // the timeout of each dial
	// mayWaitFirst says that a dial may have to wait before it sends a packet: for the sentinels to name the address,
	// or for its turn in a [tlsDialer].
	mayWaitFirst bool

	inFlight []*dialAttempt // the dials that have not returned yet, oldest first
	chosen   *dialAttempt   // the first dial whose TCP connect has succeeded; only it goes on to TLS
	// Both channels are unbuffered, so that a dial blocks until run has received its report.
	connected chan *dialAttempt
	returned  chan dialResult
}

type dialAttempt struct {
	cancel      context.CancelFunc
	isAbandoned bool
	hasStarted  atomic.Bool
}

func (a *dialAttempt) abandon() {
	a.isAbandoned = true
	a.cancel()
}

type dialResult struct {
	attempt *dialAttempt
	conn    net.Conn
	err     error
}

// dialOverlapping adds a dial every dialEvery for as long as none has connected and isUrgent reports true.
// It returns when ctx ends, even if a program's dialer does not heed it.
func dialOverlapping(ctx context.Context, n *Node, o *redis.Options, isUrgent func() bool) (net.Conn, error) {
	if n.options.Via != nil {
		isUrgent = func() bool { return false } // each dial starts a program, which may prompt the user
	}
	network := o.Network
	if n.topology == Sentinel && !n.borrowed {
		network = primaryNetwork // primaryHook would set this, but these dials bypass the client's hooks
	}
	d := overlappingDials{
		dial: func(ctx context.Context) (net.Conn, error) { return o.Dialer(ctx, network, o.Addr) },
		// Allow for three steps, as behind sentinels: dial a sentinel, ask it for the primary, and dial that primary.
		limit:        2*n.options.DialTimeout + n.timeout,
		mayWaitFirst: n.topology == Sentinel || o.TLSConfig != nil && !n.borrowed,
		connected:    make(chan *dialAttempt),
		returned:     make(chan dialResult),
	}
	return d.run(ctx, isUrgent)
}

func (d *overlappingDials) run(ctx context.Context, isUrgent func() bool) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	tick := time.NewTicker(dialEvery)
	defer tick.Stop()

	d.begin(ctx)
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-tick.C:
			if d.mayBegin() && isUrgent() {
				d.begin(ctx)
			}
		case a := <-d.connected:
			d.choose(a)
		case r := <-d.returned:
			d.inFlight = slices.DeleteFunc(d.inFlight, func(a *dialAttempt) bool { return a == r.attempt })
			if d.isFinal(r) {
				return r.conn, r.err
			}
			if r.err == nil {
				_ = r.conn.Close()
			}
		}
	}
}

// mayBegin reports whether another dial may be added. None is added while an earlier dial has yet to start its TCP
// connect:
//
//   - That dial may be asking the sentinels for the address. go-redis queues such lookups, and canceling a queued
//     lookup closes the client's subscription to the sentinels. The client would then miss the next failover.
//   - That dial may be waiting for its turn in a [tlsDialer]. Several waiting dials would all begin a handshake at
//     once.
func (d *overlappingDials) mayBegin() bool {
	hasNotStarted := func(a *dialAttempt) bool { return !a.hasStarted.Load() }
	isWaiting := d.mayWaitFirst && slices.ContainsFunc(d.inFlight, hasNotStarted)
	return d.chosen == nil && len(d.inFlight) < maxDials && !isWaiting
}

// isFinal reports whether run should return r, instead of waiting for the other dials. An error that a server has sent,
// such as a sentinel's, is final too, and the caller decides whether to retry.
func (d *overlappingDials) isFinal(r dialResult) bool {
	switch {
	case d.chosen != nil:
		return r.attempt == d.chosen
	case r.err == nil, len(d.inFlight) == 0:
		return true
	}
	return !r.attempt.isAbandoned && !Classify(r.err).Unanswered()
}

func (d *overlappingDials) choose(first *dialAttempt) {
	// Ignore a report for a dial that was canceled or has returned. A program's dialer may keep the context, and so
	// trigger the ConnectDone hook for unrelated connections later.
	if first.isAbandoned || !slices.Contains(d.inFlight, first) {
		return
	}
	d.chosen = first
	for _, a := range d.inFlight {
		if a != first {
			a.abandon()
		}
	}
}

// begin starts a dial. If maxDials are then running, it cancels the second oldest to make room for the next. The oldest
// dial is never canceled for that, since a slow link or DNS resolver may need the whole time limit.
func (d *overlappingDials) begin(all context.Context) {
	ctx, cancel := context.WithTimeout(all, d.limit)
	a := &dialAttempt{cancel: cancel}
	d.inFlight = append(d.inFlight, a)
	if len(d.inFlight) == maxDials {
		d.inFlight[1].abandon()
	}

	// run must learn that TCP has connected before the TLS handshake begins, so that only one dial pays for a
	// handshake. d.dial does both steps in one call, and may be the program's own function. But net.Dialer calls these
	// httptrace hooks around the TCP connect, and ConnectDone passes the news to run.
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		ConnectStart: func(_, _ string) { a.hasStarted.Store(true) },
		ConnectDone: func(_, _ string, err error) {
			if err == nil {
				d.reportConnected(ctx, a)
			}
		},
	})
	go func() {
		defer cancel()
		conn, err := d.dial(traced)
		select {
		case d.returned <- dialResult{attempt: a, conn: conn, err: err}:
		case <-all.Done():
			if err == nil {
				_ = conn.Close()
			}
		}
	}()
}

// dialTraced calls dial, and calls the ConnectStart and ConnectDone hooks of [overlappingDials.begin] around it. It
// cannot leave that to dial: a program's dialer may never call the hooks, and net.Dialer calls ConnectStart only after
// the DNS lookup, so no further dial would be added while that lookup hangs.
func dialTraced(ctx context.Context, dial func(context.Context) (net.Conn, error)) (net.Conn, error) {
	trace := httptrace.ContextClientTrace(ctx)
	if trace == nil || trace.ConnectStart == nil || trace.ConnectDone == nil {
		return dial(ctx)
	}
	trace.ConnectStart("", "")
	conn, err := dial(ctx)
	trace.ConnectDone("", "", err)
	return conn, err
}

// reportConnected tells run that the TCP connect of a has succeeded. It blocks until run has received that report, or
// until ctx is canceled, as it is when run has chosen another dial.
func (d *overlappingDials) reportConnected(ctx context.Context, a *dialAttempt) {
	select {
	case d.connected <- a:
	case <-ctx.Done():
	}
}
