package judge

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

func TestATracedReleaseRefutesARenewal(t *testing.T) {
	const ttl, between = 10 * time.Minute, 500 * time.Millisecond
	for name, c := range map[string]struct {
		value, traced string
		ending        holds.Ending
		before        time.Duration // from the ending to the poll that sees the new TTL
		lateBy        int           // polls
		renewals      int
	}{
		"a release":               {"1", "1", holds.Released, between, 0, 0},
		"that, passed on late":    {"1", "1", holds.Released, between, 2, 0},
		"another client's DEL":    {"1", "1", holds.Deleted, between, 0, 0},
		"a holder's name":         {"worker-7:4411", "worker-7:4411", holds.Released, between, 1, 0},
		"an earlier release":      {"1", "1", holds.Released, 3 * time.Second, 0, 1},
		"another value's release": {"1", "2", holds.Released, between, 0, 1},
		"a gap in the trace":      {"1", "1", holds.Unknown, between, 0, 1},
		"an inferred expiry":      {"1", "1", holds.Expired, between, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			log := new(HoldLog)
			s, source := newStage(t, 1, Rules{Holds: log}), log.NewTrace()
			for i := range 8 {
				s.step(has(c.value, ttl-time.Duration(i)*time.Second))
			}
			reset := s.now.Add(time.Second)
			var l Lock
			for i := range c.lateBy + 1 {
				if i == c.lateBy {
					source.Observe("lock:x", nil, holds.Hold{TokenHash: trace.TokenHash(c.traced), End: reset.Add(-c.before), Ending: c.ending}, s.now)
				}
				l, _ = s.step(has(c.value, ttl-time.Duration(i)*time.Second))
			}
			if renews := l.Assess(nil, s.now).Holder.Renews(); l.Renewals != c.renewals || renews != (c.renewals > 0) {
				t.Errorf("%d renewals, renews: %v", l.Renewals, renews)
			}
			if !l.HeldSince.IsZero() && reset.Sub(l.HeldSince) > time.Millisecond {
				t.Errorf("held since %v before the new TTL", reset.Sub(l.HeldSince))
			}
		})
	}
}
