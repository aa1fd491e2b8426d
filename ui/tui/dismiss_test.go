package tui

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

func TestALostLockCanBeDismissed(t *testing.T) {
	lostAt := func(at time.Time) inspect.Snapshot {
		snap := sampledLock(nil)
		l := snap.Locks[0]
		l.ID.Key, l.Resource, l.State, l.GoneAt = "lock:payout", "payout", inspect.Expired, at
		l.History = []inspect.Event{{At: at, Kind: inspect.Released, Key: l.ID.Key, Reason: &inspect.Reason{Cause: judge.CauseLost}}}
		return snap
	}
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(sampledLock(nil))
	s.press("j", "c")
	s.mustShow("only a lock that is gone")
	s.load(lostAt(ago(time.Minute)))
	s.press("j")
	s.mustShow("payout", "c: clear")
	s.press("c")
	s.load(lostAt(ago(time.Minute)))
	s.mustNotShow("payout")
	s.load(lostAt(t0))
	s.mustShow("payout")
}

func TestLowNodeFindingsHaveNoHint(t *testing.T) {
	s, snap := newScreen(t, 120, 36, plain, Config{}), sampledLock(nil)
	found := func(severity inspect.Severity) inspect.Snapshot {
		snap.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "clock-offset", Severity: severity}, Nodes: []string{"n1"}}}
		return snap
	}
	s.load(found(inspect.Low))
	s.mustNotShow("press 4")
	s.load(found(inspect.Medium))
	s.mustShow("press 4")
}
