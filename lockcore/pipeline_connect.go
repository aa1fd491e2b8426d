package lockcore

import (
	"context"
	"time"

	"dlock/lockcore/node"
)

// connect does what must precede a pipeline that has begun at start, and returns the context for its commands.
func (p *pipeliner) connect(ctx context.Context, start time.Time) (context.Context, error) {
	if standIn := p.single.standIn(); standIn != nil {
		return standIn.Carry(ctx), nil
	}

	p.mu.Lock()
	awaitsLogin := p.mustSpareServer()
	p.mu.Unlock()
	if awaitsLogin {
		if err := node.DriverOf(p.node).AwaitLogin(ctx); err != nil {
			p.observe(start, time.Now(), false)
			return nil, err
		}
	}
	if checkIn := p.checkIn.Load(); checkIn != nil {
		if err := (*checkIn)(ctx); err != nil {
			return nil, err
		}
		p.checkIn.Store(nil)
	}
	return ctx, nil
}

// mustSpareServer reports whether the node's TLS server is busy, or the pool needs a new connection after a failure.
// One pipeline is then sent at a time, since each further one would need a handshake. It first awaits the reply to
// a PING, since go-redis closes a connection whose login or script times out. p.mu must be held.
func (p *pipeliner) mustSpareServer() bool {
	if p.node == nil || !p.node.IsInDoubt() {
		return false
	}
	// If the pool has connections, they may all be dead. Requests find that out sooner than one PING after the other.
	needsConnection := p.newest.unanswered && p.client.PoolStats().IdleConns == 0
	return needsConnection || p.node.IsBusy()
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
