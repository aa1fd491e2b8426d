package node

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// setupLimit is how long an accepted connection is kept without a reply, or without a dial that takes it.
	setupLimit = 10 * time.Second
	// maxSpares are enough for a Locker's pool, watch and subscription. More would take places near maxclients.
	maxSpares = 3
	// loginStart is how long others wait for the user of a new connection to begin its login.
	loginStart = 50 * time.Millisecond
)

// gate makes the TLS connections to one address, and keeps those that are ready after their dial has ended.
type gate struct {
	life   context.Context
	end    context.CancelCauseFunc
	limit  time.Duration
	pace   *pace
	spares chan *setup
}

// setup is an accepted connection that has not yet carried a request. It has one owner at a time.
type setup struct {
	raw, conn  net.Conn // without and with TLS
	generation int64    // see [demotion]
	accepted   time.Time
	asked      time.Time // when the handshake began, or the last command of the login was sent
	expires    time.Time
	keep       func() bool // stops the expiry of a spare, and reports whether that was in time
}

func newGate(n *Node) *gate {
	g := &gate{
		limit:  max(setupLimit, n.options.DialTimeout),
		pace:   newPace(n),
		spares: make(chan *setup, maxSpares),
	}
	g.life, g.end = context.WithCancelCause(n.life)
	return g
}

// connector has the two steps of a new connection.
type connector struct {
	// life is that of the node that dials. A duplicate is closed before its gate, and go-redis dials in the background.
	life    context.Context
	dial    func(context.Context) (net.Conn, error)
	encrypt func(context.Context, net.Conn) (net.Conn, error)

	serverName string
}

// connect returns a spare connection or a new one. It returns when ctx ends, whatever has become of its handshake.
func (g *gate) connect(ctx context.Context, c connector) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, g.limit) // the context of a subscription has no deadline
	defer cancel()

	var own *ownHandshake
	defer func() { own.leave() }()
	for c.life.Err() == nil {
		wait, changed := g.pace.turn(ctx, own != nil) // first, so that no spare comes unnoticed
		s := g.takeSpare()
		if s != nil {
			g.pace.resume(s)
			return g.handOut(s), nil
		}
		if wait <= 0 {
			own.leave()
			var err error
			own, err = g.begin(ctx, c)
			if err != nil {
				return nil, err
			}
			continue
		}
		if g.pace.admitProbe() {
			go g.probe(c)
		}

		select {
		case r := <-own.results():
			if r.err != nil {
				return nil, r.err
			}
			return g.handOut(r.setup), nil
		case <-changed.happened:
			if own == nil && changed.failure != nil {
				return nil, changed.failure
			}
		case <-time.After(min(wait, dialEvery)): // a lease may begin meanwhile, or the server stop counting as busy
		case <-c.life.Done():
		case <-g.life.Done():
			return nil, g.whyEnded()
		case <-ctx.Done():
			return nil, g.pace.giveUp(ctx.Err())
		}
	}
	return nil, &StageError{TLS, redis.ErrClosed}
}

// ownHandshake is the handshake that a dial has begun, for as long as it waits for that. It may be nil.
type ownHandshake struct {
	result chan handshakeResult // unbuffered, so that either the dial or the gate has the connection
	left   chan struct{}
}

type handshakeResult struct {
	setup *setup
	err   error
}

func (h *ownHandshake) results() <-chan handshakeResult {
	if h == nil {
		return nil
	}
	return h.result
}

func (h *ownHandshake) leave() {
	if h != nil {
		close(h.left)
	}
}

// begin dials, and starts a handshake. It returns none if another dial has been faster, and is to be waited for.
// Dials themselves never wait for each other, since one whose packets were dropped learns nothing.
func (g *gate) begin(ctx context.Context, c connector) (*ownHandshake, error) {
	if g.life.Err() != nil {
		return nil, g.whyEnded()
	}
	generation := g.generation()
	raw, err := c.dial(ctx)
	if err != nil {
		g.pace.noteTrouble(err)
		return nil, &StageError{Dial, err}
	}
	if ctx.Err() != nil { // as for all but one of overlapping dials
		_ = raw.Close()
		return nil, &StageError{Dial, ctx.Err()}
	}

	now := time.Now()
	s := &setup{raw: raw, generation: generation, accepted: now, asked: now, expires: now.Add(g.limit)}
	if len(g.spares) > 0 || !g.pace.admit(ctx, s) {
		_ = raw.Close()
		return nil, nil
	}
	own := &ownHandshake{result: make(chan handshakeResult), left: make(chan struct{})}
	go g.shakeHands(s, c, own)
	return own, nil
}

func (g *gate) shakeHands(s *setup, c connector, own *ownHandshake) {
	ctx, cancel := context.WithDeadline(g.life, s.expires)
	defer cancel()
	conn, err := c.encrypt(ctx, s.raw)
	if err != nil {
		err = g.fail(s, TLS, err)
	} else {
		s.conn = conn
		g.noteReply(s)
	}

	select {
	case own.result <- handshakeResult{s, err}:
	case <-own.left:
		if err == nil {
			g.keepSpare(s)
		}
	}
}

// awaitLogin takes over a connection whose user has given up on a command of the login. Once the reply has come,
// the connection is a spare, whose next user logs in from the start.
func (g *gate) awaitLogin(s *setup) {
	g.pace.resume(s)
	g.pace.noteTrouble(os.ErrDeadlineExceeded)
	go func() {
		ctx, cancel := context.WithDeadline(g.life, s.expires)
		defer cancel()
		if err := discardReply(ctx, s); err != nil {
			_ = g.fail(s, Hello, err) // the dials that wait get it
			return
		}
		g.noteReply(s)
		g.keepSpare(s)
	}()
}

func (g *gate) noteReply(s *setup) {
	s.expires = time.Now().Add(g.limit)
	g.pace.noteReply(s)
}

func (g *gate) fail(s *setup, stage Stage, cause error) error {
	_ = s.raw.Close()
	if g.life.Err() != nil {
		return g.whyEnded()
	}
	err := &StageError{stage, cause}
	g.pace.finish(s, err)
	return err
}

func (g *gate) whyEnded() error {
	if errors.Is(context.Cause(g.life), errSwitched) {
		return &StageError{TLS, errSwitched}
	}
	return &StageError{TLS, redis.ErrClosed}
}

// keepSpare keeps a connection for the next dial, until it expires.
func (g *gate) keepSpare(s *setup) {
	ctx, cancel := context.WithDeadline(g.life, s.expires)
	stop := context.AfterFunc(ctx, func() { _ = s.conn.Close() })
	s.keep = func() bool {
		defer cancel()
		return stop()
	}
	g.pace.shelve(s, func() {
		select {
		case g.spares <- s:
		default:
			cancel()
		}
	})
}

// takeSpare returns nil if there is none that the server has left open.
func (g *gate) takeSpare() *setup {
	for {
		select {
		case s := <-g.spares:
			switch {
			case !s.keep():
			case s.generation != g.generation(): // it may lead to the former primary
			case isOpenAndQuiet(s.conn):
				return s
			default:
				g.pace.noteTrouble(io.EOF)
			}
			_ = s.raw.Close()
		default:
			return nil
		}
	}
}

func (g *gate) generation() int64 { return g.pace.node.endpoint.demotion.generation.Load() }

// isOpenAndQuiet has to read, since the session tickets of TLS 1.3 look like data on the socket.
func isOpenAndQuiet(conn net.Conn) bool {
	const patience = 2 * time.Millisecond // with a deadline that has passed, nothing would be read
	if conn.SetReadDeadline(time.Now().Add(patience)) != nil {
		return false
	}
	_, err := conn.Read(make([]byte, 1))
	return errors.Is(err, os.ErrDeadlineExceeded) && conn.SetDeadline(time.Time{}) == nil
}

func (g *gate) handOut(s *setup) net.Conn {
	c := &newConn{Conn: s.conn, gate: g, setup: s}
	time.AfterFunc(loginStart, c.stopHoldingIfIdle)
	return withSocket(c, s.raw)
}
