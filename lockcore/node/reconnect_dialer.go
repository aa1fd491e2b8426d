package node

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// setupLimit is how long a setup waits for each reply of the server, and how long a spare connection waits for a dial
// to take it. The connection is closed after that time.
const setupLimit = 10 * time.Second

// tlsDialer makes the TLS connections to one address. A setup goes on even if the dial that began it has timed out, and
// the next dial then gets its connection. The top of reconnect.go says when a node dials again.
type tlsDialer struct {
	node   *Node
	life   context.Context
	end    context.CancelCauseFunc
	limit  time.Duration
	spares chan *setup

	mu      sync.Mutex
	latest  connector // how the last setup connected; probes and prepareSpare connect the same way
	pending []*setup  // oldest first
	changed *change
	history
}

// setup is a new connection that the server has accepted, and that has carried no request yet. Only one goroutine uses
// the connection at a time.
type setup struct {
	raw, conn  net.Conn // without and with TLS
	generation int64    // demotion.generation before the dial; the connection is retired once that changes
	accepted   time.Time
	// awaits is TLS during the handshake, and Hello while the reply to PING is pending. The dialer's mutex guards it.
	awaits  Stage
	expires time.Time
	keep    func() bool // cancels the timer that closes a spare; false if the timer has already fired
}

// change is a signal for the dials that are waiting to begin a setup. Its channel is closed when a setup ends, a dial
// is refused or a probe shows that older connections are lost.
type change struct {
	happened chan struct{}
	failure  error // if not nil, each waiting dial that has begun no setup fails with this error
}

// connector has the functions for the two steps of a new connection: the TCP connect and the TLS handshake.
type connector struct {
	// node is the node that wants the connection. It may be from [Node.Duplicate], and so be closed before the dialer
	// that it shares with the original. go-redis dials in the background, so [tlsDialer.connect] gives up once this
	// node is closed.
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

// connect returns a spare connection or a new one. When ctx ends it returns an error at once, but a setup that it has
// begun goes on in the background.
func (d *tlsDialer) connect(ctx context.Context, c connector) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, d.limit) // the context of a subscription has no deadline
	defer cancel()

	var own *ownSetup
	defer func() { own.leave() }()
	for began := time.Now(); c.node.life.Err() == nil; {
		// Call turn before takeSpare. If a spare arrives between the two calls, the signal that turn has returned then
		// still wakes this dial.
		wait, changed := d.turn(ctx, own != nil)
		if DriverOf(c.node).hasStandInSince(began) {
			return nil, &StageError{TLS, errStoodIn}
		}
		if DriverOf(c.node).defersToDedicated(ctx, d) {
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
		case <-time.After(min(wait, dialEvery)): // recompute the wait, which shrinks if the node gets a lease
		case <-c.node.life.Done():
		case <-d.life.Done():
			return nil, d.whyEnded()
		case <-ctx.Done():
			return nil, d.giveUp(ctx.Err())
		}
	}
	return nil, &StageError{TLS, redis.ErrClosed}
}

// ownSetup is a dial's handle on the setup that it has begun. The dial receives the outcome from result, or closes left
// when it stops waiting. The methods accept a nil *ownSetup, which stands for no setup.
type ownSetup struct {
	result chan setupResult // unbuffered, so that a connection is never sent to a dial that has left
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

// begin opens a TCP connection, and starts a setup on it. It returns nil, nil if the caller must go back to waiting,
// because another dial has meanwhile begun a setup or left a spare.
// Several dials may run their TCP connects at once, even while only one setup is allowed. Otherwise one connect whose
// packets were dropped would block the other dials, although the server may be back.
func (d *tlsDialer) begin(ctx context.Context, c connector) (*ownSetup, error) {
	if d.life.Err() != nil {
		return nil, d.whyEnded()
	}
	generation := d.generation()
	raw, err := d.dial(ctx, c)
	if err != nil {
		return nil, &StageError{Dial, err}
	}
	if ctx.Err() != nil { // for example, because another of the overlapping dials has connected first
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

// setUp runs the TLS handshake, and gives the connection to the dial that began it. If that dial has left, the
// connection becomes a spare.
// After a failure, setUp also waits for the reply to a PING. A busy Redis completes handshakes long before it serves
// commands, so go-redis would time out in the login and close the new connection.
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
	case errors.Is(cause, errNoRedis): // the text of errNoRedis has advice that fits only a tunnel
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
