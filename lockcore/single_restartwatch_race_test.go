package lockcore_test

import (
	"testing"
	"time"

	"dlock/lockcore/testdata/tlstest"
)

// The dials for the replacement run beside the watch, so this scene is also for the race detector.
func TestTheWatchReconnectsIfItsConnectionBreaksWhileItIsBeingReplaced(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		h := s.holdOverTLS(3 * time.Second)
		defer h.close()
		s.is("the release", h.lock.Release(background), nil)
		s.refuseFor(h, 0, tlstest.Conduct{BeforeTLS: 1500 * time.Millisecond})
		time.Sleep(2 * time.Second)

		h.Set(tlstest.Conduct{RoundTrip: tlstest.Never}) // no dial connects, so each asks whether to add another
		h.Stall(6 * time.Second)
		s.nodes[0].restart(noData) // the end of the stream arrives after the stall
		time.Sleep(5900 * time.Millisecond)
		took := s.timeToCheckIn(h, tlstest.Conduct{})
		if took > 2*time.Second {
			t.Errorf("the watch checks in after %v", took)
		}
	})
}
