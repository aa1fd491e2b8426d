package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// loseQuorum restarts three of five nodes that have a hold, without their data.
func (s *stage) loseQuorum(hold says) {
	s.step(all(5, hold)...)
	for _, n := range s.nodes[:3] {
		s.track.Away(n.Name, s.now.Add(time.Second))
	}
	s.step(nil, nil, nil, hold, hold)
	s.step(free, free, free, hold, hold)
}

func TestATracedReleaseEndsALossOnlyIfItsHolderHasFinished(t *testing.T) {
	next := has(secondToken, time.Hour)
	for name, c := range map[string]struct {
		token     string
		released  string // the token that the trace has seen
		remainder says   // on the nodes that did not restart, after the release
		isOver    bool
	}{
		"a unique token":                   {firstToken, firstToken, nil, true},
		"a value that other clients write": {"locked", "locked", nil, false},
		"another client's release":         {firstToken, secondToken, nil, false},
		"a token that is still stored":     {firstToken, firstToken, has(firstToken, time.Hour), false},
	} {
		s := newStage(t, 5, Rules{})
		hold := has(c.token, time.Hour)
		s.loseQuorum(hold)
		s.step(next, next, next, hold, hold)
		s.track.Holds.RecordFailedRelease("lock:x", trace.TokenHash(c.released), s.now)
		s.step(next, next, next, c.remainder, c.remainder)
		l, _ := s.step(next, next, next, c.remainder, c.remainder)
		isPast := slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.Advice == pastOverlapAdvice })
		if isPast != c.isOver {
			t.Errorf("%s: %v", name, l.Findings)
		}

		// The report of a past overlap ends, while an alarm lasts for the lost TTL.
		s.after(retakenFor/2, next, next, next, c.remainder, c.remainder)
		l, _ = s.after(retakenFor/2, next, next, next, c.remainder, c.remainder)
		if l.hasFinding(evidence.FindingRetaken) == c.isOver {
			t.Errorf("%s, later: %v", name, l.Findings)
		}
	}
}
