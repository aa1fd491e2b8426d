package service

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"dlock/lockcore/consensus"
)

// Why a session was lost.
var (
	errLapsed = errors.New("its lease was not renewed in time")
	errEnded  = errors.New("its session has ended")
)

// Session is one client of a service. One goroutine locks and unlocks; any may read its state.
type Session struct {
	conn    conn
	ttl     time.Duration
	ctx     context.Context
	end     context.CancelCauseFunc
	renewed atomic.Pointer[time.Time] // when the last renewal was sent that succeeded

	held int
	// spoiled says that a request failed. That request may still take or free a lock at any
	// time, so the session ends as soon as it holds nothing.
	spoiled bool
}

// Open begins a session that lasts no longer than ctx. The caller must run [Session.Keep].
func Open(ctx context.Context, at Service, o Options) (*Session, error) {
	c, err := at.connect(ctx, o)
	if err != nil {
		return nil, err
	}
	s := &Session{conn: c, ttl: max(o.TTL, c.lease())}
	s.ctx, s.end = context.WithCancelCause(ctx)
	// The search for a member that answers may have taken longer than a lease.
	if err := s.renew(); err != nil {
		s.end(err)
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *Session) renew() error {
	sent := time.Now()
	err := s.conn.renew(s.ctx)
	// After a lapse the answer may be that of another session, which ZooKeeper's client has begun by itself.
	if err == nil && (s.renewed.Load() == nil || s.Valid()) {
		s.renewed.Store(&sent)
	}
	return err
}

// Keep renews the session until it ends, and then releases its locks.
func (s *Session) Keep() {
	defer s.close()
	const retry = 50 * time.Millisecond
	period := cmp.Or(s.conn.lease(), s.ttl) / 3
	for wait := period; s.ctx.Err() == nil; {
		spare := s.endAtLapse()
		select {
		case <-s.ctx.Done():
		case <-time.After(wait):
			switch err := s.renew(); {
			case err == nil:
				wait = period - time.Since(*s.renewed.Load())
			case errors.Is(err, consensus.ErrGone):
				s.end(errEnded)
			default:
				wait = retry
			}
		}
		spare()
	}
}

func (s *Session) endAtLapse() (spare func() bool) {
	if s.conn.lease() == 0 {
		return func() bool { return true }
	}
	return time.AfterFunc(s.conn.lease()-time.Since(*s.renewed.Load()), func() { s.end(errLapsed) }).Stop
}

func (s *Session) close() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), operator.Timeout)
	defer cancel()
	s.conn.close(ctx)
}

// Context ends with the session, and its cause says why.
func (s *Session) Context() context.Context { return s.ctx }

// Valid reports whether the session's locks can be relied on, as far as its owner can know.
func (s *Session) Valid() bool {
	if lease := s.conn.lease(); lease > 0 && time.Since(*s.renewed.Load()) >= lease {
		s.end(errLapsed) // timers are late on a busy machine
	}
	return s.ctx.Err() == nil
}

// Expires is when the server may end the session unless it is renewed, zero if there is no lease.
func (s *Session) Expires() time.Time {
	if s.conn.lease() == 0 {
		return time.Time{}
	}
	return s.renewed.Load().Add(s.ttl)
}

// Lock queues for a lock. After an error the session acquires no further lock.
func (s *Session) Lock(name string, patience time.Duration) (Hold, error) {
	h, err := s.conn.lock(s.ctx, name, patience)
	if !s.Valid() {
		err = context.Cause(s.ctx)
	}
	if err == nil {
		s.held++
	}
	s.settle(err)
	return h, err
}

// Unlock releases a lock. An error means that the lock was already lost.
func (s *Session) Unlock(h Hold) error {
	s.held--
	if !s.Valid() {
		return context.Cause(s.ctx)
	}
	err := s.conn.unlock(s.ctx, h)
	s.settle(err)
	if errors.Is(err, consensus.ErrGone) {
		return err
	}
	return nil
}

func (s *Session) settle(err error) {
	s.spoiled = s.spoiled || err != nil
	if s.spoiled && s.held == 0 {
		s.end(errEnded)
	}
}
