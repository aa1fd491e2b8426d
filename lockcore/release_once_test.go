package lockcore_test

import (
	"sync"
	"testing"

	"dlock/lockcore"
)

func TestConcurrentReleasesWaitForTheSameResult(t *testing.T) {
	t.Parallel()
	for _, want := range []error{nil, lockcore.ErrLost} {
		playRestarts(t, 3, nil, func(s *scene) {
			k := s.acquire("job")
			if want != nil {
				s.remove("job")
			}
			var callers sync.WaitGroup
			for range 3 {
				callers.Go(func() { s.is("a concurrent release", k.Release(background), want) })
			}
			callers.Wait()
			s.is("a later release", k.Release(background), want)
		})
	}
}

func TestConcurrentClosesWaitForTheRetirement(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		l := s.process()
		s.is("the work", l.Do(background, "job", noWork), nil)
		retention := s.nodes[0].redis.TTL(jobCounter)
		var callers sync.WaitGroup
		for range 8 {
			callers.Go(func() {
				s.is("Close", l.Close(), nil)
				left := s.nodes[0].redis.TTL(jobCounter)
				if left > retention/2 {
					t.Errorf("after Close the counter has a TTL of %v, and had one of %v", left, retention)
				}
			})
		}
		callers.Wait()
	})
}
