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
	s.mustShow("payout", "c: clear", "Press c to clear")
	s.press("c")
	s.load(lostAt(ago(time.Minute)))
	s.mustNotShow("payout")
	s.load(lostAt(t0))
	s.mustShow("payout")
}

func TestTheCursorStaysNearAClearedRow(t *testing.T) {
	for cleared, want := range map[string]string{"lock:c": "lock:d", "lock:d": "lock:c"} {
		snap := sampledLock(nil)
		held := *snap.Locks[0]
		snap.Locks = nil
		for _, key := range []string{"lock:a", "lock:b", "lock:c", "lock:d"} {
			l := held
			l.ID.Key = key
			if key == cleared {
				l.State = inspect.Expired
				l.GoneAt = ago(time.Second)
			}
			snap.Locks = append(snap.Locks, &l)
		}
		s := foldedScreen(t, 80, 24, Config{}, snap)
		s.press("j")
		s.app.locks.SelectID(inspect.ID{DB: held.ID.DB, Key: cleared})
		s.press("c")
		s.load(snap)
		got := s.app.subject().ID.Key
		if got != want || len(s.app.locks.Rows) != 3 {
			t.Errorf("after clearing %s, the cursor is on %s", cleared, got)
		}
	}
}

func TestTheRowAfterAClearedOneMayBeAnotherDeployments(t *testing.T) {
	withLocks := func(keys ...string) inspect.Snapshot {
		snap := sampledLock(nil)
		held := *snap.Locks[0]
		snap.Locks = nil
		for _, key := range keys {
			l := held
			l.ID.Key = key
			l.Resource = key
			if key == "lock:c" {
				l.State = inspect.Expired
				l.GoneAt = ago(time.Second)
				l.History = []inspect.Event{{At: l.GoneAt, Kind: inspect.Released, Key: key, Reason: &inspect.Reason{Cause: judge.CauseLost}}}
			}
			snap.Locks = append(snap.Locks, &l)
		}
		return snap
	}
	s, _ := together(
		foldedScreen(t, 120, 36, Config{}, withLocks("lock:a", "lock:c", "lock:e")),
		foldedScreen(t, 120, 36, Config{}, withLocks("lock:b", "lock:d")))
	s.press("L", "g", "j", "j")
	if s.app.subject().ID.Key != "lock:c" {
		t.Fatal(s.view())
	}
	s.press("c")
	s.mustShow("cleared")
	if s.app.subject().ID.Key != "lock:d" {
		t.Error(s.view())
	}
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
