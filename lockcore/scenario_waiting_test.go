package lockcore_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

func TestAWaiterOutlastsAFailover(t *testing.T) {
	for _, reply := range []string{"READONLY You can't write against a read only replica.", "LOADING Redis is loading the dataset in memory"} {
		playRestarts(t, 1, nil, func(s *scene) {
			l := s.process()
			s.is("before", l.Do(background, "job", noWork), nil)
			s.nodes[0].refuse(reply)
			time.AfterFunc(3*time.Second, func() { s.nodes[0].refuse("") })
			s.is("a single attempt", l.Do(background, "job", noWork, lockcore.WithWait(0)), lockcore.ErrNoQuorum)
			s.is(reply, l.Do(background, "job", noWork), nil)
		})
	}
}

func TestAWrongClockDoesNotChangeAClientsShare(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for nodes, skew := range map[int]time.Duration{1: 15 * time.Second, 3: -15 * time.Second} {
		playRestarts(t, nodes, nil, func(s *scene) {
			var grants [3]int
			var working sync.WaitGroup
			end := time.Now().Add(3 * time.Second)
			for i := range grants {
				c := s.newClient()
				if i == 0 {
					c.skew = skew
				}
				for range 2 { // so that each client always has a waiter
					working.Go(func() {
						for time.Now().Before(end) {
							s.is("the work", c.locker.Do(background, "job", func(context.Context, int64) error {
								grants[i]++
								time.Sleep(50 * time.Millisecond)
								return nil
							}), nil)
						}
					})
				}
			}
			working.Wait()
			if others := grants[1] + grants[2]; grants[0] < others/3 || grants[0] > others {
				t.Errorf("with the first client's clock off by %v, the grants are %v", skew, grants)
			}
		})
	}
}
