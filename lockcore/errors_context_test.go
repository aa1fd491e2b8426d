package lockcore_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestACanceledCallMatchesTheContextsErrorAndItsCause(t *testing.T) {
	t.Parallel()
	cause := errors.New("another task has failed")
	awaitEnd := func(ctx context.Context, _ int64) error {
		<-ctx.Done()
		return ctx.Err()
	}
	type call func(ctx context.Context, s *scene, held *lockcore.Lock) error
	hang := func(s *scene) (resume func()) {
		s.nodes[0].site.hung.close()
		return s.nodes[0].site.hung.open
	}
	calls := map[string]call{
		"Acquire": func(ctx context.Context, s *scene, _ *lockcore.Lock) error {
			_, err := s.process().Acquire(ctx, "job")
			return err
		},
		"Do, waiting": func(ctx context.Context, s *scene, _ *lockcore.Lock) error { return s.process().Do(ctx, "job", noWork) },
		"Do, working": func(ctx context.Context, s *scene, _ *lockcore.Lock) error {
			return s.process().Do(ctx, "free", awaitEnd)
		},
		"DoAll": func(ctx context.Context, s *scene, _ *lockcore.Lock) error {
			return s.process().DoAll(ctx, []string{"free", "job"}, func(context.Context, map[string]int64) error { return nil })
		},
		"Lead, standby": func(ctx context.Context, s *scene, _ *lockcore.Lock) error {
			return s.process().Lead(ctx, "job", noWork)
		},
		"Lead, leader": func(ctx context.Context, s *scene, _ *lockcore.Lock) error {
			return s.process().Lead(ctx, "free", awaitEnd)
		},
		"Holder": func(ctx context.Context, s *scene, _ *lockcore.Lock) error {
			defer hang(s)()
			_, err := s.process().Holder(ctx, "job")
			return err
		},
		"Attach": func(ctx context.Context, s *scene, held *lockcore.Lock) error {
			defer hang(s)()
			_, err := s.process().Attach(ctx, "job", held.Token(), held.Fence())
			return err
		},
		"Extend": func(ctx context.Context, s *scene, held *lockcore.Lock) error {
			defer hang(s)()
			return held.Extend(ctx)
		},
		"AwaitRelease": func(ctx context.Context, s *scene, held *lockcore.Lock) error {
			s.nodes[0].site.crash()
			defer s.nodes[0].site.recover()
			return held.AwaitRelease(ctx)
		},
	}
	for name, call := range calls {
		for _, after := range []time.Duration{0, 30 * time.Millisecond} {
			playRestarts(t, 1, nil, func(s *scene) {
				held := s.acquire("job")
				ctx, cancel := context.WithCancelCause(background)
				defer cancel(nil)
				if after == 0 {
					cancel(cause)
				}
				time.AfterFunc(after, func() { cancel(cause) })
				err := call(ctx, s, held)
				s.is(name, err, context.Canceled)
				s.is(name, err, cause)
			})
		}
	}
}

// Programs take context.Canceled for their own shutdown.
func TestALossInDoAllIsNoCancellation(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		s.acquire("second")
		time.AfterFunc(500*time.Millisecond, func() { s.nodes[0].redis.Del("lock:first-of-two") })
		err := s.process().DoAll(background, []string{"first-of-two", "second"}, func(context.Context, map[string]int64) error { return nil })
		if !errors.Is(err, lockcore.ErrLost) || errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}
