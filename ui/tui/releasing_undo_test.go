package tui

import (
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"dlock/inspect"
	"dlock/lockcore/node"
)

// onServer is a screen on a server that has these locks. audited is what was recorded.
// The locks have no TTL: that of miniredis stands still, which looks like a renewal.
func onServer(t *testing.T, keys ...string) (s *testScreen, m *miniredis.Miniredis, audited *[]inspect.Result) {
	m, audited = miniredis.RunT(t), new([]inspect.Result)
	for _, key := range keys {
		if err := m.Set(key, tokenA); err != nil {
			t.Fatal(err)
		}
	}
	n, err := node.Open("redis://"+m.Addr(), node.Options{Name: "n1", Timeout: time.Minute, DialTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	in := inspect.New([]*node.Node{n}, inspect.Config{})
	snap, err := in.Look(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s = newScreen(t, 120, 36, plain, Config{Audit: func(r inspect.Result) error { *audited = append(*audited, r); return nil }})
	s.app.backend.source, s.now = in, time.Now()
	s.load(snap)
	s.press("g")
	return s, m, audited
}

// confirm types a word and presses the button.
func (s *testScreen) confirm(word string) {
	s.press(strings.Split(word, "")...)
	s.tick()
	s.press("tab", "enter")
}

func TestUndoOfOneLock(t *testing.T) {
	const key = "lock:geoip:update"
	s, m, audited := onServer(t, key)
	s.press("u")
	s.mustShow("no release to undo")
	s.press("X")
	s.mustShow("unknown", "press u within 1m, unless the lock is reacquired")
	s.confirm(key)
	s.press("esc")
	s.mustShow("released lock:geoip:update; press u to undo (60s)")
	s.press("u")
	s.pressNow("y")
	s.mustShow("Restore the lock (", "no TTL)? y/n")
	s.press("n")
	if m.Exists(key) {
		t.Fatal("put back without a yes")
	}
	s.press("u", "y")
	s.mustShow("Lock restored.")
	if !m.Exists(key) || len(*audited) != 2 || (*audited)[1].Outcome != inspect.OutPutBack {
		t.Fatalf("%d records", len(*audited))
	}

	// The minute also runs while the question is open.
	s.press("esc", "X")
	s.confirm("geoip:update")
	s.press("u")
	s.now = s.now.Add(time.Minute)
	s.press("y")
	s.mustShow("cannot undo")
	if m.Exists(key) {
		t.Fatal("put back too late")
	}
}

func TestUndoOfManyLocks(t *testing.T) {
	s, m, _ := onServer(t, "lock:a", "lock:b", "lock:c")
	s.press("M", "X")
	s.confirm("release 3")
	s.mustShow("press u to undo")
	if err := m.Set("lock:b", "etl/batch-4:2207"); err != nil {
		t.Fatal(err)
	}
	s.press("u", "y")
	s.mustShow("2 of 3 locks restored", "another client (etl/batch-4:2207)")
	m.CheckGet(t, "lock:a", tokenA)
	m.CheckGet(t, "lock:b", "etl/batch-4:2207")
	m.CheckGet(t, "lock:c", tokenA)
}

func TestUndoOfferDuringAnOutage(t *testing.T) {
	const key = "lock:geoip:update"
	s, _, _ := onServer(t, key)
	s.press("X")
	s.confirm(key)
	up, down := s.app.live, s.app.live
	down.Target.Nodes = []inspect.NodeStatus{{Name: "n1", State: inspect.NodeDown}}
	s.load(down)
	s.mustShow("[ Close ]", "undo needs access to n1 (60s left)")
	s.mustNotShow("press u")
	s.press("esc")
	s.mustShow("released lock:geoip:update; undo needs access to n1 (60s left)")
	s.mustNotShow("press u")

	down.Target.Topology, down.Target.Quorum = inspect.Redlock, 2
	down.Target.Nodes = []inspect.NodeStatus{up.Target.Nodes[0], {Name: "n2", State: inspect.NodeDown}, {Name: "n3", State: inspect.NodeDown}}
	s.load(down)
	s.mustShow("undo needs a quorum (60s left)")
	s.load(up)
	s.mustShow("press u to undo (60s)")
}

func TestUndoSaysThatItIgnoredAnEarlyYes(t *testing.T) {
	const key, note = "lock:geoip:update", "y ignored (too soon after u): press y again to confirm"
	s, m, _ := onServer(t, key)
	s.press("X")
	s.confirm(key)
	s.press("u")
	s.mustNotShow(note)
	s.now = s.now.Add(150 * time.Millisecond)
	s.pressNow("y")
	s.mustShow(note)
	if m.Exists(key) {
		t.Fatal("restored by an early y")
	}
	s.press("y")
	s.mustShow("Lock restored.")
	s.mustNotShow(note)
}
