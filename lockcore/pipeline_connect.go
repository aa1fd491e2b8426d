package lockcore

import (
	"context"
	"time"

	"dlock/lockcore/node"
)

// connect does what must precede a pipeline that has begun at start, and returns the context for its commands.
func (p *pipeliner) connect(ctx context.Context, start time.Time) (context.Context, error) {
	var err error
	if p.isInDoubt() && p.single.standIn() == nil {
		err = p.awaitLogin(ctx, start)
	}
	standIn := p.single.standIn() // it may have begun meanwhile
	if standIn != nil {
		return standIn.Carry(ctx), nil
	}
	if err != nil {
		return nil, err
	}

	checkIn := p.checkIn.Load()
	if checkIn != nil {
		if err := (*checkIn)(ctx); err != nil {
			return nil, err
		}
		p.checkIn.Store(nil)
	}
	return ctx, nil
}

// chooseClient lets pl keep its connection if a busy TLS server replies late.
func (p *pipeliner) chooseClient(pl *pipeline) {
	client := p.client
	if p.isInDoubt() {
		client = node.DriverOf(p.node).SparingClient()
	}
	if pl.client != client {
		pl.client = client
		pl.pipe = nil
	}
}

// mustSpareServer reports whether only one pipeline may be in flight, since each further one would cost a TLS server
// in trouble a handshake. p.mu must be held.
func (p *pipeliner) mustSpareServer() bool {
	return p.isInDoubt() && (p.node.IsBusy() || p.needsLogin())
}

// needsLogin reports whether the pool lacks a connection, whose login could outlast a pipeline. p.mu must be held.
// If the pool has connections, they may all be dead. Requests find that out sooner than one PING after the other.
func (p *pipeliner) needsLogin() bool {
	return (p.newest.unanswered || p.node.IsBusy()) && p.client.PoolStats().IdleConns == 0
}

func (p *pipeliner) isInDoubt() bool { return p.node != nil && p.node.IsInDoubt() }

func (p *pipeliner) awaitLogin(ctx context.Context, start time.Time) error {
	p.mu.Lock()
	needsLogin := p.needsLogin()
	p.mu.Unlock()
	if !needsLogin {
		return nil
	}
	err := node.DriverOf(p.node).AwaitLogin(ctx)
	if err != nil {
		p.observe(start, time.Now(), false)
	}
	return err
}

// standIn returns the watch's connection while that stands in for the pool, and otherwise nil. s may be nil.
func (s *singleServer) standIn() *node.DedicatedConn {
	if s == nil {
		return nil
	}
	t := s.watch.conn.Load()
	if !t.StandsIn() {
		return nil
	}
	return t
}

// checkPool is for when a new connection to node i has replaced a lost one, since the pool's may be lost too.
func (l *Locker) checkPool(ctx context.Context, i int) {
	l.background.Go(func() { node.DriverOf(l.voters[i].Node).RetirePoolIfDead(ctx) })
}
