package lockcore_test

import (
	"testing"
	"time"
)

func TestCloseFinishesTheReleaseOnAFarNode(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		c := s.newClient()
		c.links[2].latency = 30 * time.Millisecond
		s.is("the first lock", c.locker.Do(background, "other", noWork), nil)
		time.Sleep(time.Second)
		s.is("the second lock", c.locker.Do(background, "job", noWork, rarelyRenewed), nil)
		s.exit()
		time.Sleep(time.Second)
		if got := s.stored(2, "lock:job"); got != "" || s.stored(2, jobCounter) == "" {
			t.Errorf("the far node has %q, or never granted the lock", got)
		}
	})
}
