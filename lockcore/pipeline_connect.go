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

	if p.mayLogInLate() {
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

// mayLogInLate reports whether the pool may need a new TLS connection, whose login could outlast the pipeline.
func (p *pipeliner) mayLogInLate() bool {
	if p.node == nil || !p.node.IsInDoubt() {
		return false
	}
	// Requests find dead connections in the pool sooner than one PING after the other would.
	hasNoConnection := p.client.PoolStats().IdleConns == 0
	return hasNoConnection && (p.isUnanswered() || p.node.IsBusy())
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
