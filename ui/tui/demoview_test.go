package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/demoview"
	"dlock/ui/tui/internal/screen"
)

func TestDemoStates(t *testing.T) {
	for name, status := range map[string]demo.Status{
		"well": demoWell(), "node": demoKilled(1), "lost": demoKilled(3), "paused": demoPaused(), "fence": demoWoken(true),
	} {
		for _, size := range [][2]int{{80, 24}, {120, 36}, {200, 50}} {
			t.Run(fmt.Sprintf("%s-%dx%d", name, size[0], size[1]), func(t *testing.T) {
				s, _ := demoScreen(t, size[0], size[1], status)
				golden.RequireEqual(t, s.view()+"\n")
			})
		}
	}
}

func TestDemoKeepsLocksAndNewsAtEverySize(t *testing.T) {
	s, _ := demoScreen(t, 80, 24, demoPaused())
	for range 2 {
		for _, w := range []int{60, 79, 80, 100, 159, 160} {
			for h := screen.MinHeight; h < 56; h += labtest.QuickSize(4, 1) {
				s.resize(w, h)
				s.mustShow("worker-4 paused while holding")
				if h >= screen.FullHeight {
					s.mustShow("Explanation", "worker-3", "resumes.")
				}
				if slices.ContainsFunc(s.lines(), func(l string) bool { return text.AnsiWidth(l) != w }) {
					t.Fatalf("a line is not %d wide:\n%s", w, s.view())
				}
			}
		}
		s.press("5")
	}
}

func TestDemoSaysWhatHappens(t *testing.T) {
	for want, change := range map[string]func(*demo.Status){
		"both workers read 7. worker-3 wrote 8, then worker-4 resumed and wrote 8, overwriting it": func(s *demo.Status) { *s = demoWoken(false) },
		`GUARANTEE VIOLATED: two\x1b`: func(s *demo.Status) { *s = demoWoken(false); s.Table[0].Broken = []string{"two\x1b"} },
		"DEADLOCK: worker-1 -> worker-2 -> worker-3 -> worker-1.": func(s *demo.Status) {
			s.Circle = demo.Circle{{Worker: "worker-1"}, {Worker: "worker-2"}, {Worker: "worker-3"}}
		},
		"n2 is unreachable and cannot vote":      func(s *demo.Status) { s.Faults = []demo.ActiveFault{{Name: "cut", Target: "n2"}} },
		"n1 is down, and no other node":          func(s *demo.Status) { s.Mode, s.Nodes[0].State = demo.Single, lab.Down },
		"CONTENTION:":                            func(s *demo.Status) { *s = demoKilled(3); s.Mode = demo.Single },
		"worker-4 crashed while holding":         func(s *demo.Status) { x := &s.Inside[len(s.Inside)-1]; x.Died, x.To = true, t0 },
		"x was evicted":                          func(s *demo.Status) { s.Events = []demo.Event{{At: t0, Text: "evict x", Fault: "evict", Target: "x"}} },
		"at risk: does not cover evict and wipe": func(s *demo.Status) { s.Table[0].Voided = []string{"evict", "empty"} },
		"11 of 30 ticks missed":                  func(s *demo.Status) { s.Table[0].Shortfall = "11 of 30 ticks missed" },
		" -5s ─": func(s *demo.Status) { // more happened than is remembered
			s.Inside = slices.Repeat([]demo.Visit{{Resource: mailLock, From: secondsAgo(8), To: secondsAgo(8)}}, 2000)
		},
		"╍ short or many holds": func(s *demo.Status) {
			s.Inside = slices.Repeat([]demo.Visit{{Resource: mailLock, From: secondsAgo(8), To: secondsAgo(8)}}, 2)
		},
	} {
		status := demoWell()
		change(&status)
		s, _ := demoScreen(t, 200, 50, status)
		s.mustShow(want)
	}
}

func TestDemoNewsStaysUntilReadOrWorseComes(t *testing.T) {
	s, l := demoScreen(t, 200, 50, demoKilled(3))
	for _, step := range []struct {
		after  time.Duration
		status demo.Status
		want   string
	}{
		{0, demoWell(), "CONTENTION:"}, // what is no longer true goes at once
		{0, demoPaused(), "acquired it: two holders"},
		{time.Second, demoKilled(1), "acquired the lock: two holders"},
		{0, demoWoken(false), "LOST UPDATE"},
		{8*time.Second - 1, demoKilled(3), "LOST UPDATE"},
		{1, demoKilled(3), "No worker can acquire"},
	} {
		s.now = s.now.Add(step.after)
		s.showDemo(l, step.status)
		s.mustShow(step.want)
	}
}

func TestDemoOfAService(t *testing.T) {
	status := demoWell()
	status.Mode, status.Leader = demo.Etcd, "e3"
	status.Members = []lab.Status{{Name: "e1", State: lab.Up}, {Name: "e2", State: lab.Up}, {Name: "e3", State: lab.Up}}
	s, l := demoScreen(t, 120, 36, status)
	s.mustShow("mode etcd", "showing the demo's etcd")
	s.mustNotShow("Redis")
	s.press("F", "k", "3", "m", "8", "m", "9", "m", "e", "m", "z")
	if got, want := strings.Join(l.did, ", "), "kill e3, mode pessimistic, mode advisory, mode etcd, mode zookeeper"; got != want {
		t.Errorf("the keys do %q, want %q", got, want)
	}

	status.Faults = []demo.ActiveFault{{Name: "cut", Target: "e1"}, {Name: "cut", Target: "e2"}}
	s, _ = demoScreen(t, 120, 36, status)
	s.mustShow("still votes")
	s.mustNotShow("no quorum")

	status = demoWell()
	status.Mode, status.Inside[len(status.Inside)-1].StoppedAt = demo.Advisory, secondsAgo(8)
	s, _ = demoScreen(t, 120, 36, status)
	s.mustShow("Workers", "Its connection stays open")
}

func TestDemoKeys(t *testing.T) {
	for _, c := range []struct{ keys, shows, hides string }{
		{"down", "enter: details", "Explanation"},
		{"down esc", "Explanation", "enter: details"},
		{"/ m a i l enter", "filter: mail", "billing"},
		{"/ m a i l enter esc", "billing", "filter:"},
		{"/ F k 1 enter", "No locks match the filter", "kill n1"},
		{"w", "search:reindex", "billing"},
		{"/ s e a r enter enter", "Details: lock:search:reindex", "Explanation"},
		{"5", "FENCING TOKEN", "HOLDER"},
		{"5 down down", "> worker-2", "> worker-1 "},
		{"5 / s t a t e : w a i t enter", "worker-3  waiting", "working"},
		{"5 esc", "HOLDER", "FENCING TOKEN"},
	} {
		s, _ := demoScreen(t, 120, 36, demoWell())
		s.press(strings.Fields(c.keys)...)
		s.mustShow(c.shows)
		s.mustNotShow(c.hides)
	}
	s, l := demoScreen(t, 120, 36, demoWell())
	s.press("Z")
	s.showDemo(l, demoKilled(1))
	s.mustNotShow("DOWN", "n3 is down")
	s.press("Z")
	s.tick()
	s.mustShow("n3 ✗ DOWN", "n3 is down")
}

func TestDemoComparesAllWays(t *testing.T) {
	status := demoWell()
	status.Table = []demo.ModeTally{{Scenario: "cron", Mode: demo.Single, Writes: 999}}
	var all []string
	for i, m := range status.Scenario.Modes {
		status.Table = append(status.Table, demo.ModeTally{Scenario: "contention", Mode: m, Writes: uint64(701 + i)})
		all = append(all, fmt.Sprint(701+i))
	}
	s, _ := demoScreen(t, 120, 36, status)
	s.press("5")
	s.mustShow("> redlock ")
	seen := ""
	for range all {
		seen += s.view()
		s.press("[")
	}
	if i := slices.IndexFunc(all, func(n string) bool { return !strings.Contains(seen, n) }); i >= 0 || strings.Contains(seen, "999") {
		t.Errorf("scrolling misses way %d, or shows another scenario", i)
	}
	s.press("m")
	for _, size := range [][2]int{{120, 36}, {80, 24}, {60, 18}} {
		s.resize(size[0], size[1])
		s.mustShow(all...)
	}
}

func TestDemoAnswersBeforeTheWayHasChanged(t *testing.T) {
	for _, err := range []error{nil, errBoom} {
		s, l := demoScreen(t, 80, 24, demoWell())
		l.err = err
		change := s.app.ask(demoview.Action{Mode: demo.Naive})
		s.now = s.now.Add(time.Minute)
		s.tick()
		s.mustShow("Switching to naive", "mode switching")
		s.press("q")
		if !s.quit {
			t.Error("q waits for the change")
		}
		s.run(change)
		s.mustNotShow("witching")
	}
}

func TestModesPanelWaitsForASecondMode(t *testing.T) {
	s, _ := demoScreen(t, 120, 36, demoWell())
	s.press("5")
	s.mustNotShow("Modes")
	s, _ = demoScreen(t, 120, 36, demoWoken(true))
	s.press("5")
	s.mustShow("Modes")
}

func TestDemoDoesNotWarnOfItsOwnStart(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoWith(func(s *demo.Status) {
		s.Table[0].Standstill = 800 * time.Millisecond
		s.Table[0].Shortfall = "stalled"
	}))
	s.mustNotShow("slow: stalled")
	l.status.Table[0].Standstill = 5 * time.Second
	s.tick()
	s.mustShow("slow: stalled")
}

func TestDemoWritesTheStuckFaultInWords(t *testing.T) {
	s, _ := demoScreen(t, 120, 50, demoWith(func(s *demo.Status) {
		s.Events = []demo.Event{{At: t0, Text: "stuck holder 1h0m0s", Fault: "stuck", Target: demo.Holder, By: time.Hour}}
	}))
	s.mustShow("next holder crashes with a TTL of 1 hour")
}
