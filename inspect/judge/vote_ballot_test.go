package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestAForbiddenKeyIsNotFree(t *testing.T) {
	forbidden := func(now time.Time) evidence.Sample {
		return evidence.Sample{Presence: evidence.Forbidden, Reading: hidden("NOPERM"), Asked: when(now)}
	}
	for _, master := range []string{"", "n1"} {
		s := newStage(t, 3, Rules{})
		s.master = map[int]string{2: master}
		l, _ := s.step(has("aaaa", time.Minute), free, forbidden)
		if l.State != Unknown || l.Votes.Unreachable != 1 || !slices.Equal(l.Untold(), []string{"n3"}) {
			t.Errorf("with master %q: %s, %+v, untold %v", master, l.State, l.Votes, l.Untold())
		}
	}
}
