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

// In an outage that drops packets, a dial learns of the server's return only when the kernel repeats its SYN, which
// takes a second or more. A shorter timeout would never connect to a distant server, so the dials overlap instead.

const (
	dialEvery = 100 * time.Millisecond
	maxDials  = 8
)

// overlappingDials makes one connection. Only the goroutine that calls run uses its fields.
type overlappingDials struct {
	dial         func(context.Context) (net.Conn, error)
	limit        time.Duration // of each dial
	mayWaitFirst bool          // for the sentinels to name the address, or for its turn in a [tlsDialer]

	inFlight []*dialAttempt // oldest first, until they have returned
	chosen   *dialAttempt   // the first that has connected, which alone goes on to TLS
	// These are unbuffered, so that a dial waits for the decision about it.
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
		network = primaryNetwork // as primaryHook does for the client's own dials
	}
	d := overlappingDials{
		dial: func(ctx context.Context) (net.Conn, error) { return o.Dialer(ctx, network, o.Addr) },
		// The dialer of a failover client asks the sentinels first.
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

// mayBegin allows only one lookup at a time. go-redis queues them, and one that is canceled in that queue closes the
// subscription that an earlier one has made. The client would then miss the next failover, and stay on the old primary.
// Dials that wait for their turn would all begin a handshake when that comes.
func (d *overlappingDials) mayBegin() bool {
	hasNotStarted := func(a *dialAttempt) bool { return !a.hasStarted.Load() }
	isWaiting := d.mayWaitFirst && slices.ContainsFunc(d.inFlight, hasNotStarted)
	return d.chosen == nil && len(d.inFlight) < maxDials && !isWaiting
}

// isFinal reports whether a dial's result is that of all. A reply, such as a sentinel's error, is the caller's to judge.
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
	// A dialer may keep its context for connections that it makes after it has returned.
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

// begin starts a dial, and makes room for the next one. The oldest keeps its whole limit, for a slow link or resolver.
func (d *overlappingDials) begin(all context.Context) {
	ctx, cancel := context.WithTimeout(all, d.limit)
	a := &dialAttempt{cancel: cancel}
	d.inFlight = append(d.inFlight, a)
	if len(d.inFlight) == maxDials {
		d.inFlight[1].abandon()
	}

	// A dialer includes TLS, and may be the program's. Through these hooks, net.Dialer reports the connection before that.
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

// dialTraced calls the hooks of [overlappingDials.begin] itself. A program's dialer may call none, and net.Dialer
// calls them only after the lookup of the name, which can lose packets too.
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

// reportConnected returns once the dial is the chosen one, or has been canceled.
func (d *overlappingDials) reportConnected(ctx context.Context, a *dialAttempt) {
	select {
	case d.connected <- a:
	case <-ctx.Done():
	}
}
