package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestALossNamesItsHolderAndNotARival(t *testing.T) {
	alice := has("alice", time.Hour)
	bob := has("bob", time.Hour)
	for name, c := range map[string]struct {
		rest        says // on the two nodes that stay up
		then        []says
		isDisplaced bool
		attempts    int
	}{
		"beside an attempt":          {bob, nil, true, 1},
		"after the attempt has gone": {bob, all(5, free), true, 0},
		"with its own copies":        {alice, nil, false, 0},
		"without any copy":           {free, nil, false, 0},
		"acquired by the rival":      {bob, all(5, bob), false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, 5, Rules{})
			s.step(alice, alice, alice, c.rest, c.rest)
			for _, node := range s.nodes[:3] {
				s.track.Away(node.Name, s.now.Add(time.Second))
			}
			s.step(nil, nil, nil, c.rest, c.rest)
			s.step(free, free, free, c.rest, c.rest)
			l, _ := s.after(2*time.Second, free, free, free, c.rest, c.rest)
			if c.then != nil {
				l, _ = s.step(c.then...)
			}

			text := textOfFinding(l, evidence.FindingLost) + textOfFinding(l, evidence.FindingRetaken)
			if !strings.Contains(text, "holder (alice)") {
				t.Errorf("the finding says %q", text)
			}
			lost, isDisplaced := l.LostHolder()
			if isDisplaced != c.isDisplaced || isDisplaced && lost.Token != "alice" {
				t.Errorf("lost holder %q, %v; the owners are %v", lost.Token, isDisplaced, l.Owners)
			}
			if n := countFunc(l.Owners, func(o Owner) bool { return l.MayBeAttempt(&o) }); n != c.attempts {
				t.Errorf("%d attempts among %v", n, l.Owners)
			}
			if partial := textOfFinding(l, evidence.FindingPartial); strings.Contains(partial, "may still be running") {
				t.Errorf("a second finding speaks of a running holder: %q", partial)
			}
		})
	}
}
