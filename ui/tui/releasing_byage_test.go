package tui

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/internal/draw"
)

// writableScreen is a server screen whose dialogs can release.
func writableScreen(t *testing.T) *serverScreen {
	s := newServerScreen(t, 1, inspect.Config{})
	nodes, err := node.OpenAll(s.lab.URLs(), node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.CloseAll(nodes) })
	s.app.backend.source = inspect.New(nodes, inspect.Config{})
	return s
}

func TestAReleaseByAgeWatchesTheLocksAndAsksOnce(t *testing.T) {
	s := writableScreen(t)
	s.resize(120, 50)
	server, holds := s.clients[0], 0
	token := func() string {
		holds++
		return fmt.Sprintf("7c9e6679-7425-40de-944b-%012x", holds)
	}
	for n := range 10 {
		s.set(fmt.Sprint("lock:job:1", n), token(), 0)
		s.set(fmt.Sprint("lock:job:2", n), "1", 0)
	}
	s.set("lock:other", token(), 0)
	s.set("lock:job:30", token(), 0)
	s.set("lock:job:31", "1", 0)
	s.until("the locks", func(snap inspect.Snapshot) bool { return len(snap.Locks) == 23 })
	s.every(50*time.Millisecond, func(ctx context.Context) {
		server.SetXX(ctx, "lock:job:30", token(), 0)
		server.SetXX(ctx, "lock:job:31", "1", 0)
	})
	s.now = time.Now() // the watch compares the screen's clock with the times of real reads
	for _, key := range append(strings.Split(":release held 3s lock:job:*", ""), "enter") {
		s.pressNow(key)
	}
	s.mustShow("Watching to prove the age")
	labtest.Eventually(t, "the end of the watch", func() bool {
		s.now = time.Now()
		s.tick()
		return strings.Contains(s.view(), "to confirm:")
	})
	s.mustShow("unchanged for", "left out 2 locks", `Type "release 20" to confirm:`)
	s.press(strings.Split("release 20", "")...)
	s.tick()
	s.press("enter")
	left := server.Keys(t.Context(), "*").Val()
	slices.Sort(left)
	if !slices.Equal(left, []string{"lock:job:30", "lock:job:31", "lock:other"}) {
		t.Errorf("%q are left:\n%s", left, s.view())
	}
}

func TestXOnTheRowOfALargeLeakOpensTheReleaseThatItsPanelAdvises(t *testing.T) {
	t.Parallel()
	const ofLeak = "Force-release lock:order:* held for 1m"
	for name, c := range map[string]struct {
		size           int
		hasTTL         bool
		advice, dialog string
	}{
		"one row":           {20, true, "then press X to watch", ofLeak},
		"locks with no TTL": {20, false, "then press X to watch", ofLeak},
		"a few locks":       {5, true, "then type :release", "Force-release ("},
	} {
		t.Run(name, func(t *testing.T) {
			snap := shop(1000, 0)
			for _, l := range snap.Locks[1 : 1+c.size] {
				l.Expiry.At = t0.Add(time.Hour)
				l.Findings = []inspect.Finding{{ID: "leaked", Severity: inspect.Low}}
				if !c.hasTTL {
					l.Expiry = inspect.Expiry{Never: true}
					l.Flags = []inspect.Flag{inspect.NoExpiry}
					l.Findings = []inspect.Finding{{ID: "no-expiry", Severity: inspect.High}, {ID: "overdue", Severity: inspect.Low}}
				}
			}
			snap.Locks[1].Findings = []inspect.Finding{{ID: "leak", Severity: inspect.Medium}}
			s := foldedScreen(t, 120, 36, Config{}, snap)
			s.mustShow(c.advice)
			s.app.onKey(draw.Key{Name: "X", Typed: "X", At: s.now})
			s.mustShow(c.dialog)
		})
	}
}

func TestXOnTheRowOfALeakLeavesOutALockWhoseStatedLimitMayBeLonger(t *testing.T) {
	t.Parallel()
	snap := shop(1000, 0)
	for _, l := range snap.Locks[1:22] {
		l.Expiry.At = t0.Add(time.Hour)
	}
	for _, l := range snap.Locks[2:21] {
		l.Findings = []inspect.Finding{{ID: "leaked", Severity: inspect.Low}}
	}
	snap.Locks[1].Findings = []inspect.Finding{{ID: "leak", Severity: inspect.Medium}}
	advice := "then press X to watch"
	opened := func(stated *inspect.Statement) *testScreen {
		snap.Locks[21].Stated = stated
		s := foldedScreen(t, 120, 36, Config{}, snap)
		s.mustShow(advice)
		s.app.onKey(draw.Key{Name: "X", Typed: "X", At: s.now})
		return s
	}
	opened(nil).mustShow("Reading 21 locks")
	opened(&inspect.Statement{Glob: snap.Locks[21].ID.Key, MaxHold: 2 * time.Hour}).mustShow("Reading 20 locks")

	snap.Locks[21].MayBeStated = true
	opened(nil).mustShow("Reading 20 locks")
	for _, l := range snap.Locks[1:22] {
		l.MayBeStated = true
	}
	advice = "State the real glob, check their holders, then press X"
	opened(nil).mustShow("left out 21 locks, each for this reason: a masked statement")
}

func TestReleaseOwnerSelectsLikeTheCommandLine(t *testing.T) {
	s := writableScreen(t)
	s.set("lock:a", "web-3", time.Hour)
	s.set("lock:b", "web-3", time.Hour)
	s.set("lock:c", "web-4", time.Hour)
	s.until("the locks", func(snap inspect.Snapshot) bool { return len(snap.Locks) == 3 })
	s.typeLine("lock lock:a")
	s.typeLine("release owner")
	s.mustShow("2 locks held by web-3")
}

// releaseOwner opens the list of the selected lock's holder.
func (s *testScreen) releaseOwner() {
	s.typeLine("release owner")
	s.skipWatch()
}

// skipWatch lets the time pass in which a list waits for renewals.
func (s *testScreen) skipWatch() {
	s.now = s.now.Add(30 * time.Second)
	s.tick()
}
