package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestAnErrorNamesTheWaitLimitThatEndedIt(t *testing.T) {
	t.Parallel()
	const limit, nested = "gave up at the wait limit of 10s", "locks are not reentrant"
	playRestarts(t, 1, nil, func(s *scene) {
		check := func(what string, err, kind error, wantLimit, wantNested bool) {
			if !errors.Is(err, kind) || strings.Contains(err.Error(), limit) != wantLimit || strings.Contains(err.Error(), nested) != wantNested {
				t.Errorf("%s: %v", what, err)
			}
		}
		within := func(deadline time.Duration) error {
			ctx, cancel := context.WithTimeout(background, deadline)
			defer cancel()
			_, err := s.process().Acquire(ctx, "job")
			return err
		}
		l := s.process()
		s.is("the outer call", l.Do(background, "job", func(ctx context.Context, _ int64) error {
			check("a later deadline", within(15*time.Second), lockcore.ErrNotAcquired, true, false)
			check("an earlier deadline", within(time.Second), context.DeadlineExceeded, false, false)
			check("a nested call", l.Do(ctx, "job", noWork), lockcore.ErrNotAcquired, true, true)
			check("no wait", l.Do(ctx, "job", noWork, lockcore.WithoutWait()), lockcore.ErrNotAcquired, false, false)
			return nil
		}), nil)
		s.nodes[0].site.crash()
		check("no node", within(15*time.Second), lockcore.ErrNoQuorum, true, false)
	})
}

func TestAConcurrentRequestIsNotCalledNested(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		l := s.process()
		slowWork := func(context.Context, int64) error {
			time.Sleep(2 * lockcore.DefaultWait)
			return nil
		}
		results := make(chan error)
		for range 2 {
			go func() { results <- l.Do(background, "job", slowWork) }()
		}
		waiter := fmt.Sprint(<-results)
		if !strings.Contains(waiter, "the holder is another call on this Locker") || strings.Contains(waiter, "nested") {
			t.Errorf("the waiter got: %s", waiter)
		}
		s.is("the holder", <-results, nil)
	})
}
