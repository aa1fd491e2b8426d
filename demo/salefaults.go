package demo

import (
	"context"
	"time"
)

// The flash sale's default faults happen at fixed orders and not at fixed times, so that every
// mode gets the same faults and the result does not depend on the machine's speed.
const (
	pauseAtOrder      = 30
	ordersDuringPause = 20
	crashAtOrder      = 80
)

// saleFaults is how far the default faults of one sale have come. The sale's mu guards it.
type saleFaults struct {
	paused   *purchase
	resumeAt int64 // in orders
	// resume is closed to end the pause, and written after the paused buyer's write.
	resume, written chan struct{}
	// stopTimeout cancels the end of the paused buyer's PostgreSQL session.
	stopTimeout      func() bool
	resumed, crashed bool
}

// takeOrder returns the fault that a worker suffers in the critical section, if any. early is
// the moment between SETNX and EXPIRE of a naive lock.
func (w *worker) takeOrder(early bool) order {
	atCrashPoint := early || w.round.mode.Mode != Naive // naive crashes between SETNX and EXPIRE
	o := w.demo.takeOrder(w.name, atCrashPoint, !early)
	p := w.purchase
	if p == nil {
		return o
	}

	s := p.sale
	s.update(func() {
		if !o.crash && o.stop == 0 && w.round.Weather != "" {
			o = s.defaultFault(w, atCrashPoint, !early)
		}
		p.paused = o.stop > 0
		if p.paused {
			s.explainBy(Race{Late: p.worker, LateToken: p.token, Read: p.read, Paused: true})
		}
	})
	return o
}

// defaultFault is the fault that is due. The caller holds mu.
func (s *sale) defaultFault(w *worker, canCrash, canStop bool) order {
	f := &s.faults
	r := s.round
	isCrashDue := f.resumed && !f.crashed && s.Sold >= crashAtOrder

	switch {
	case f.paused == nil && s.Sold >= pauseAtOrder && canStop:
		f.paused = w.purchase
		f.resumeAt = s.Sold + ordersDuringPause
		f.resume = make(chan struct{})
		f.written = make(chan struct{})
		if r.mode.Mode == Advisory {
			// An advisory lock has no TTL. Its connection ends after the same time, as with idle_session_timeout.
			f.stopTimeout = time.AfterFunc(r.ttl, w.client.endSession).Stop
		}

		limit := 10*r.ttl + time.Minute
		if r.mode.Mode == Pessimistic || r.workers <= r.resources { // no other buyer can sell meanwhile
			limit = r.ttl * 3 / 2
		}
		return order{stop: limit, resume: f.resume}
	case isCrashDue && canCrash:
		f.crashed = true
		return order{crash: true}
	}
	return order{}
}

// afterWrite resumes the paused buyer when that is due, and waits for its write. The stale write
// thus arrives between two orders. Left to chance it often arrives during an order, whose own
// write then hides most of the damage.
func (p *purchase) afterWrite(ctx context.Context) {
	s := p.sale
	f := &s.faults
	var written <-chan struct{}
	s.mu.Lock()
	switch {
	case f.paused == p && f.written != nil:
		if f.stopTimeout != nil {
			f.stopTimeout()
		}
		close(f.written)
		f.resumed = true
		f.written = nil
	case f.paused != nil && !f.resumed && s.Sold >= f.resumeAt:
		close(f.resume)
		f.resumed = true
		written = f.written
	}
	s.mu.Unlock()

	if written != nil {
		select {
		case <-written:
		case <-ctx.Done():
		case <-s.round.ctx.Done():
		}
	}
}
