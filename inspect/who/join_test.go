package who

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

func TestPolledEvidenceIsInOrderOfTime(t *testing.T) {
	for ending, cause := range map[trace.Ending]inspect.Cause{trace.Lost: judge.CauseLost, trace.Expired: inspect.CauseAfterExpiry} {
		p := newPolled()
		observe(p, 4, polledLock("k", tokenA, 0, 30))
		ended(p, "k", 0, 5.5, ending)
		observe(p, 5.5, polledLock("k", tokenB, 5.5, 35), handover(cause))
		next := trace.Hold{Addr: "10.0.0.2:1", TokenHash: trace.TokenHash(tokenB), Start: second(5.1), StartSeen: true, End: second(6), Ending: trace.Released}
		traced(p, next)
		steps := p.Join(sampledReport(), nil).Findings[0].Evidence
		if len(steps) != 3 || !steps[2].At.Equal(next.Start) || !slices.IsSortedFunc(steps, func(a, b trace.Step) int { return a.At.Compare(b.At) }) {
			t.Errorf("%+v", steps)
		}
	}
}

func TestTheLongestHoldMayBeAPolledOne(t *testing.T) {
	sampled := trace.Span{Duration: 500 * time.Millisecond}
	for end, want := range map[float64]trace.Span{0.8: sampled, 8: {Duration: 7 * time.Second, AtLeast: true}} {
		p := newPolled()
		observe(p, end-0.4, polledLock("k", tokenA, 0, 30))
		ended(p, "k", 0, end, trace.Released)
		observe(p, end, polledLock("k", tokenB, end, 40), inspect.Event{Kind: inspect.Released})
		r := p.Join(Report{Servers: []Server{{Samples: 1}}, Locks: []Lock{{Key: "k", Hold: trace.Times{N: 1, P50: sampled, Max: sampled}}}}, nil)
		if got := r.Locks[0].Hold; got.Max != want || got.P50 != sampled {
			t.Errorf("released after %g s: %+v", end, got)
		}
	}
}
