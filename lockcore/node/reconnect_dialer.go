package node

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// setupLimit is how long an accepted connection is kept without a reply, or without a dial that takes it.
const setupLimit = 10 * time.Second

// tlsDialer makes the TLS connections to one address. A setup outlasts the dial that has begun it, and its
// connection then serves the next dial. When a node dials again:
//
//   - The pool dials for a request that finds no connection. The watch of a Locker redials 100 ms after a failure,
//     and a single server's subscription only when it is needed.
//   - If a dial of the watch gets no reply, reconnect_overlap.go adds another every 100 ms.
//   - After a demotion, reconnect_demotion.go retires the connections, so that the next request dials.
//   - After a failure, one setup runs at a time. A holder begins another after 1 s of silence, and others after 3 s.
//   - If the silence may be the server's queue, a holder sends a probe instead, and dials once that shows a loss.
//   - After a failure, the watch connects first. If that was late, it stands in for the pool for up to a minute.
type tlsDialer struct {
	node   *Node
	life   context.Context
	end    context.CancelCauseFunc
	limit  time.Duration
	spares chan *setup

	mu      sync.Mutex
	latest  connector // of the last setup, for probes and spares
	pending []*setup  // oldest first
	changed *change
	history
}

// setup is an accepted connection that has carried no request. It has one owner at a time.
type setup struct {
	raw, conn  net.Conn // without and with TLS
	generation int64    // see [demotion]
	accepted   time.Time
	awaits     Stage // TLS, or Hello for the reply to PING; the dialer's mutex guards it
	expires    time.Time
	keep       func() bool // stops the expiry of a spare, and reports whether that was in time
}

// change wakes the dials that wait for their turn.
type change struct {
	happened chan struct{}
	failure  error // which all of them would meet one after the other
}

// connector has the two steps of a new connection.
type connector struct {
	// node is the one that dials. A duplicate is closed before its dialer, and go-redis dials in the background.
	node    *Node
	dial    func(context.Context) (net.Conn, error)
	encrypt func(context.Context, net.Conn) (net.Conn, error)

	serverName string
}

func newTLSDialer(n *Node) *tlsDialer {
	d := &tlsDialer{
		node:    n,
		limit:   max(setupLimit, n.options.DialTimeout),
		spares:  make(chan *setup, maxSpares),
		changed: &change{happened: make(chan struct{})},
	}
	d.life, d.end = context.WithCancelCause(n.life)
	return d
}

// connect returns a spare connection or a new one. It returns when ctx ends, whatever has become of its setup.
func (d *tlsDialer) connect(ctx context.Context, c connector) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, d.limit) // the context of a subscription has no deadline
	defer cancel()

	var own *ownSetup
	defer func() { own.leave() }()
	for c.node.life.Err() == nil {
		wait, changed := d.turn(ctx, own != nil) // first, so that no spare comes unnoticed
		if c.node.defersToDedicated(ctx, d) {
			wait = dialEvery
		} else if s := d.takeSpare(); s != nil {
			return d.handOut(s), nil
		}
		if wait <= 0 {
			own.leave()
			var err error
			own, err = d.begin(ctx, c)
			if err != nil {
				return nil, err
			}
			continue
		}

		select {
		case r := <-own.results():
			if r.err != nil {
				return nil, r.err
			}
			return d.handOut(r.setup), nil
		case <-changed.happened:
			if own == nil && changed.failure != nil {
				return nil, changed.failure
			}
		case <-time.After(min(wait, dialEvery)): // a lease may begin meanwhile, or the state change
		case <-c.node.life.Done():
		case <-d.life.Done():
			return nil, d.whyEnded()
		case <-ctx.Done():
			return nil, d.giveUp(ctx.Err())
		}
	}
	return nil, &StageError{TLS, redis.ErrClosed}
}

// ownSetup is the setup that a dial has begun, for as long as the dial waits for it. It may be nil.
type ownSetup struct {
	result chan setupResult // unbuffered, so that either the dial or the dialer has the connection
	left   chan struct{}
}

type setupResult struct {
	setup *setup
	err   error
}

func (o *ownSetup) results() <-chan setupResult {
	if o == nil {
		return nil
	}
	return o.result
}

func (o *ownSetup) leave() {
	if o != nil {
		close(o.left)
	}
}

// begin dials, and starts a setup. It returns none if another dial has been faster, and is to be waited for.
// Dials themselves never wait for each other, since one whose packets were dropped learns nothing.
func (d *tlsDialer) begin(ctx context.Context, c connector) (*ownSetup, error) {
	if d.life.Err() != nil {
		return nil, d.whyEnded()
	}
	generation := d.generation()
	raw, err := d.dial(ctx, c)
	if err != nil {
		return nil, &StageError{Dial, err}
	}
	if ctx.Err() != nil { // as for all but one of overlapping dials
		_ = raw.Close()
		return nil, &StageError{Dial, ctx.Err()}
	}

	s := &setup{raw: raw, generation: generation, accepted: time.Now(), awaits: TLS}
	if !d.admit(ctx, s, c) {
		_ = raw.Close()
		return nil, nil
	}
	own := &ownSetup{result: make(chan setupResult), left: make(chan struct{})}
	go d.setUp(s, c, own)
	return own, nil
}

func (d *tlsDialer) dial(ctx context.Context, c connector) (net.Conn, error) {
	raw, err := dialTraced(ctx, c.dial)
	if err != nil {
		d.recordFailedDial(err)
	}
	return raw, err
}

// setUp gives the connection to its dial, or else keeps it as a spare. After a failure it first awaits the reply to
// a PING: Redis completes handshakes long before it serves commands, and go-redis closes a connection whose login is late.
func (d *tlsDialer) setUp(s *setup, c connector, own *ownSetup) {
	err := d.await(s, func(ctx context.Context) (err error) {
		s.conn, err = c.encrypt(ctx, s.raw)
		return err
	})
	if err == nil && d.admitPing(s) {
		err = d.await(s, func(context.Context) error { return knock(s.conn) })
	}

	isSpare := false
	select {
	case own.result <- setupResult{s, err}:
	case <-own.left:
		isSpare = err == nil
	}
	d.finish(s, err, isSpare)
}

// await runs one step of a setup, and closes the connection if that fails.
func (d *tlsDialer) await(s *setup, step func(context.Context) error) error {
	asked := time.Now()
	ctx, cancel := context.WithTimeout(d.life, d.limit)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = s.raw.Close() })
	err := step(ctx)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = s.raw.Close()
		return d.setupError(s.awaits, err)
	}
	s.expires = time.Now().Add(d.limit)
	d.recordReply(time.Since(asked))
	return nil
}

func (d *tlsDialer) setupError(stage Stage, cause error) error {
	switch {
	case d.life.Err() != nil:
		return d.whyEnded()
	case errors.Is(cause, errNoRedis): // its advice is for a tunnel
		return &StageError{stage, errNoReply}
	case stage == Hello:
		return errors.Unwrap(helloFailure(cause))
	}
	return &StageError{stage, cause}
}

func (d *tlsDialer) whyEnded() error {
	if errors.Is(context.Cause(d.life), errSwitched) {
		return &StageError{TLS, errSwitched}
	}
	return &StageError{TLS, redis.ErrClosed}
}

func (d *tlsDialer) generation() int64 { return d.node.endpoint.demotion.generation.Load() }
