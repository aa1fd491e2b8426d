package judge

import (
	"testing"
	"time"

	"dlock/inspect/internal/holds"
	"dlock/inspect/trace"
)

func TestATracedReleaseEndsAHoldWhoseValueComesBack(t *testing.T) {
	for name, c := range map[string]struct {
		ending    holds.Ending
		nextToken string
		isEnded   bool
	}{
		"released and acquired again": {holds.Released, statedToken, true},
		"a gap in the trace":          {holds.Unknown, statedToken, false},
		"another client's attempt":    {holds.Released, "other", false},
	} {
		for _, isReported := range []bool{false, true} {
			rules := limited(20 * time.Second)
			rules.Holds = new(holds.Log)
			traced := rules.Holds.NewTrace()
			watched := 30 * time.Second
			if isReported {
				watched = 5 * time.Second
				rules.Memory = &fakeMemory{report: func() Report {
					return Report{Since: time.Now().Add(-time.Hour), StartSeen: true}
				}}
			}
			s := newStage(t, 1, rules)
			l := s.poll(0, watched, renewedHold)
			if !l.Overdue() {
				t.Fatalf("%s: polls alone give %s", name, l.Status())
			}

			end := s.now.Add(-time.Second)
			first := holds.Hold{TokenHash: trace.TokenHash(statedToken), Start: end.Add(-time.Second), End: end, Ending: c.ending}
			next := holds.Hold{TokenHash: trace.TokenHash(c.nextToken), Start: end.Add(time.Millisecond), StartSeen: true}
			traced.Observe(l.ID.Key, nil, first, s.now)
			traced.Observe(l.ID.Key, nil, next, s.now)
			l = s.poll(watched+time.Second, watched+3*time.Second, renewedHold)
			if l.Overdue() == c.isEnded || l.HeldSince.After(end) != c.isEnded {
				t.Errorf("%s, reported %t: %s for %v", name, isReported, l.Status(), s.now.Sub(l.HeldSince))
			}
			l = s.poll(watched+4*time.Second, watched+25*time.Second, renewedHold)
			if !l.Overdue() {
				t.Errorf("%s, reported %t: the next hold is %s past its limit", name, isReported, l.Status())
			}
		}
	}
}
