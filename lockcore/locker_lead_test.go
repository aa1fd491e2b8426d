package lockcore_test

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

func untilTheEnd(ctx context.Context, _ int64) error {
	<-ctx.Done()
	return ctx.Err()
}

// counted is a context that knows how many others hang on it.
type counted struct {
	context.Context
	children atomic.Int32
}

func (*counted) Value(any) any { return nil } // or package context would go round AfterFunc

func (c *counted) AfterFunc(f func()) func() bool {
	c.children.Add(1)
	stop := context.AfterFunc(c.Context, f)
	return func() bool {
		c.children.Add(-1)
		return stop()
	}
}

// The bubble fails if a goroutine is left.
func TestLeadGoesOnThroughLossesAndOutages(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	playScene(t, nil, func(s *scene) {
		parent, cancel := context.WithCancel(background)
		ctx := &counted{Context: parent}
		var leaders, newest, attempts atomic.Int64
		watch := lockcore.WithObserver(lockcore.Observer{Acquired: func(lockcore.Acquisition) { attempts.Add(1) }})
		var all sync.WaitGroup
		for range 2 {
			l := s.process()
			all.Go(func() {
				s.is("the end", l.Lead(ctx, "a", func(ctx context.Context, fence int64) error {
					newest.Store(fence)
					leaders.Add(1)
					defer leaders.Add(-1)
					return untilTheEnd(ctx, fence)
				}, watch), context.Canceled)
			})
		}
		before := int64(0)
		for term := range 6 {
			time.Sleep(5 * time.Second)
			kept := s.clients[0].locker.Remembered() + s.clients[1].locker.Remembered()
			if leaders.Load() != 1 || newest.Load() <= before || kept > 2 || ctx.children.Load() != 1 {
				t.Errorf("term %d: %d leaders, fence %d after %d, %d tokens and alarms, %d contexts",
					term, leaders.Load(), newest.Load(), before, kept, ctx.children.Load())
			}
			before = newest.Load()
			if s.nodes[0].redis.Exists("lock:queue:{lock:a}") {
				t.Error("the standby is queued, so the leader would be called blocking")
			}
			if term != 3 {
				s.remove("a")
				continue
			}
			for _, n := range s.nodes {
				n.site.crash()
			}
			const seconds = 90
			time.Sleep(seconds * time.Second)
			if n := attempts.Load(); leaders.Load() != 0 || n < seconds || n > 2*6*seconds {
				t.Errorf("%d leaders and %d attempts in an outage", leaders.Load(), n)
			}
			for _, n := range s.nodes {
				n.site.recover()
			}
		}
		time.Sleep(time.Second)
		cancel()
		all.Wait()
		s.is("afterwards", s.try("a"), nil)
	})
}

func TestLeadEnds(t *testing.T) {
	t.Parallel()
	playScene(t, nil, func(s *scene) {
		l := s.process()
		for _, own := range []error{nil, io.EOF} {
			s.is("work ends", l.Lead(background, "a", func(context.Context, int64) error { return own }, lockcore.WithMinHold(time.Hour)), own)
			s.is("afterwards", s.try("a"), nil)
		}
		time.AfterFunc(time.Second, func() { _ = l.Close() })
		s.is("closed", l.Lead(background, "a", untilTheEnd), lockcore.ErrClosed)

		time.AfterFunc(time.Second, func() {
			for _, n := range s.nodes {
				n.redis.SetError("NOPERM this user has no permissions")
			}
		})
		for _, want := range []time.Duration{time.Minute, 0} {
			began := time.Now()
			s.is("rejected", s.process().Lead(background, "a", untilTheEnd), lockcore.ErrNoQuorum)
			if took := time.Since(began); took.Truncate(5*time.Second) != want {
				t.Errorf("ended after %v of fake time, want %v", took, want)
			}
		}
	})
}
