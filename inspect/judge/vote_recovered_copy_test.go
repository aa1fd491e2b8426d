package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestOneReadingTellsAWaiterFromAHolderInAQuarantine(t *testing.T) {
	const token = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa/1772600767000000/web-3:4711"
	entry := func(ttl, grantedAgo time.Duration) says {
		return func(now time.Time) evidence.Sample {
			extra := dialect.Extra{Fence: 7, FenceKnown: true}
			if grantedAgo > 0 {
				extra.Granted = now.Add(-grantedAgo)
			}
			s := has(token, ttl)(now)
			s.Beside = evidence.BesideOf(extra)
			return s
		}
	}
	const s = time.Second
	original := entry(30*s, 9*s)
	for name, tt := range map[string]struct {
		onRestarted says
		left        time.Duration
		seenToHold  bool
		want        State
		finding     string
	}{
		"a waiter":                      {entry(26*s, 0), 6 * s, false, Partial, "probably waiting"},
		"a waiter, an old snapshot":     {entry(26*s, time.Hour), 6 * s, false, Partial, "probably waiting"},
		"a holder":                      {entry(30*s, 0), 6 * s, false, Held, ""},
		"a holder in the snapshot":      {entry(20*s, 9*s), time.Minute, false, Held, ""},
		"just copied":                   {entry(30*s, 0), 10 * s, false, Partial, "cannot tell yet"},
		"just copied, a known holder":   {entry(30*s, 0), 10 * s, true, Held, ""},
		"the quarantine has just ended": {entry(20*s, 0), 0, false, Held, ""},
	} {
		stage := newStage(t, 3, Rules{})
		if tt.seenToHold {
			stage.step(all(3, original)...)
		}
		for n := range stage.nodes {
			stage.nodes[n].ClockOffset = evidence.Known(time.Duration(0))
			if n > 0 {
				stage.nodes[n].QuarantineEnds = stage.now.Add(s + tt.left)
			}
		}
		l, _ := stage.step(original, tt.onRestarted, tt.onRestarted)
		if l.State != tt.want || !strings.Contains(fmt.Sprint(l.Findings), tt.finding) {
			t.Errorf("%s: %s with %d votes, findings %v", name, l.State, l.Votes.Agree, l.Findings)
		}
	}
}
