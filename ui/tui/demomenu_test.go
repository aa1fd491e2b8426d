package tui

import (
	"slices"
	"strings"
	"testing"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/ui/tui/internal/demoview"
)

// What stands for a fault's row in a menu does the fault where it is not done
// yet, and what ends it where it is.
func TestDemoMenus(t *testing.T) {
	withPair := func(st *demo.Status) {
		st.Pair, st.Primary = []lab.Status{{Name: "r1", State: lab.Up}, {Name: "r2", State: lab.Up}}, "r1"
	}
	failedOver := func(st *demo.Status) {
		withPair(st)
		st.Faults = append(st.Faults, demo.ActiveFault{Name: "failover", Since: t0})
	}
	servers := func(st *demo.Status) { st.Kind = lab.Process }
	stopped := func(st *demo.Status) {
		st.Faults = []demo.ActiveFault{{Name: "stop", Target: "worker-2", Since: t0}, {Name: "crash", Target: "worker-3", Since: t0, Pending: true}}
	}
	well := func(st *demo.Status) { st.Faults = nil }
	for _, c := range []struct {
		keys, want string
		in         func(*demo.Status)
	}{
		{"F k 1", "kill n1", nil}, {"F k 3", "restart n3", nil}, {"F w 2", "empty n2", nil}, {"F p 4", "pause n4", nil}, {"F p 5", "resume n5", nil},
		{"F x 2", "cut n2", nil}, {"F l 2", "slow n2", nil}, {"F l 1", "heal n1", nil}, {"F c 2", "clock n2", nil}, {"F c", "clock false", servers},
		{"F r 1", "restart n1", nil}, {"F h 1", "heal n1", nil}, {"F u 5", "resume n5", nil},
		{"F g 1", "stop worker-1", nil}, {"F g 0", "wake holder", nil}, {"F g 2", "wake worker-2", stopped}, {"F d 3", "wake worker-3", stopped}, {"F v 2", "wake worker-2", stopped},
		{"F d 4", "crash worker-4", nil}, {"F e 2", "evict ledger", nil},
		{"F f", "failover false", nil}, {"F f", "failover", withPair}, {"F f", "rejoin", failedOver}, {"F j", "rejoin", failedOver}, {"F k 7", "kill r2", withPair},
		{"F H", "heal all", nil}, {"F H", "", well}, {"F A", "heal all", nil}, {"F A", "", well}, {"H", "heal all", nil},
		{"F p 3", "", nil}, {"F k 9", "", nil}, {"F 1", "", nil}, {"F esc k 1", "", nil}, {"F k esc 1", "", nil}, {"F k esc esc k 1", "", nil}, {"F q k 1", "", nil},
		{"F down enter down enter", "empty n2", nil}, {"F end enter", "heal all", nil}, {"F enter end enter", "kill n5", nil},
		{"m 1", "mode none", nil}, {"m down enter enter", "mode optimistic", nil}, {"m m down enter", "mode pessimistic", nil}, {"m z", "mode zookeeper", nil}, {"s 7", "scenario cost", nil}, {"m 7", "", func(st *demo.Status) { st.Scenario = demo.Scenarios[4] }}, {"m 0", "", nil},
		{"s 2", "scenario flash-sale", nil}, {"s esc 2", "", nil},
	} {
		for _, view := range []string{"1", "2", "3", "4", "5"} {
			l := &fakeLab{status: demoStatus()}
			if c.in != nil {
				c.in(&l.status)
			}
			s := loaded(t, 120, 36, Config{Lab: l})
			s.press(view)
			s.press(strings.Fields(c.keys)...)
			if got := strings.Join(l.did, ", "); got != c.want {
				t.Errorf("view %s, %s: did %q, want %q", view, c.keys, got, c.want)
			}
		}
	}
	l := &fakeLab{status: demoStatus(), err: errBoom}
	s := loaded(t, 120, 36, Config{Lab: l})
	s.press("F", "k", "1")
	s.mustShow("kill n1: boom")
	s = loaded(t, 120, 36, Config{})
	s.press("F", "5")
	if s.app.view != viewLocks || s.app.menu != nil {
		t.Error("the demo's keys work outside a demo")
	}
}

// Every fault of the table can be reached, and so can what ends it; menus say
// what it does and whether it is on.
func TestTheMenuHasEveryFault(t *testing.T) {
	targets := map[demo.Target]string{demo.OnNode: "NODE", demo.OnWorker: "WORKER", demo.OnResource: "LOCK", demo.OnNothing: ""}
	for _, f := range demo.Faults {
		l := &fakeLab{status: demoStatus()}
		l.status.Pair = []lab.Status{{Name: "r1", State: lab.Up}, {Name: "r2", State: lab.Up}}
		l.status.Faults = nil
		s := loaded(t, 120, 36, Config{Lab: l})
		s.press("F")
		name := string(demoview.FaultName(f.Name))
		if !slices.ContainsFunc(demo.Faults, func(x demo.FaultInfo) bool { return x.HealedBy == f.Name }) {
			s.resize(80, 24)
			if row := s.lineWith(f.Key + "  " + name); !strings.Contains(row, targets[f.Target]) || !strings.Contains(row, f.Does) {
				t.Errorf("the row of %s is %q", f.Name, row)
			}
		} else {
			s.mustShow(f.Key + " " + name)
		}
		s.press(f.Key)
		switch f.Target {
		case demo.OnNode:
			s.press("2")
		case demo.OnWorker, demo.OnResource:
			s.press("1")
		}
		if len(l.did) != 1 || !strings.HasPrefix(l.did[0], f.Name) {
			t.Errorf("%s does %q", f.Name, l.did)
		}
	}
	s := loaded(t, 120, 36, Config{Lab: &fakeLab{status: demoStatus()}})
	s.press("F")
	s.mustShow("active: n3", "active: n1", "pending: next holder", "3 faults")
}

// Faults are seen in every view and at every size.
func TestFaultsAreAlwaysVisible(t *testing.T) {
	for _, size := range [][2]int{{120, 36}, {100, 30}, {80, 24}, {60, 16}} {
		s := newScreen(t, size[0], size[1], plain, Config{Title: "demo", Lab: &fakeLab{status: demoStatus()}})
		s.load(incident())
		s.tick()
		for _, v := range []string{"1", "2", "3", "4", "5"} {
			s.press(v)
			s.mustShow("3 FAULTS")
		}
		s.mustShow("demo: ", "redlock+fence", "4/5 up", "will be paused")
	}
}

func TestDemoCommands(t *testing.T) {
	for line, want := range map[string]string{
		"fault kill n2": "kill n2", "fault slow n1 200ms": "slow n1 200ms", "fault clock n1 -10s": "clock n1 -10s", "fault rejoin": "rejoin",
		"mode none": "mode none", "scenario cron": "scenario cron", "heal-all": "heal all",
		"fault": "", "fault kill": "", "fault quake n1": "", "fault kill n1; kill n2": "", "fault kill n1; 1s kill n2": "", "mode best": "", "mode": "", "scenario x": "",
	} {
		l := &fakeLab{status: demoStatus()}
		s := loaded(t, 120, 36, Config{Lab: l})
		s.press(":")
		s.press(strings.Split(line, "")...)
		s.press("enter")
		if got := strings.Join(l.did, ", "); got != want {
			t.Errorf("%q does %q, want %q", line, got, want)
		}
		if want == "" && s.app.notice.text == "" {
			t.Errorf("%q says nothing", line)
		}
	}
	s := loaded(t, 120, 36, Config{})
	for _, line := range []string{"fault kill n1", "mode none", "scenario cron"} {
		s.press(":")
		s.press(strings.Split(line, "")...)
		s.press("enter")
		s.mustShow("only available in dlock demo")
	}
	s = loaded(t, 120, 36, Config{Lab: &fakeLab{status: demoStatus()}})
	for line, want := range map[string]string{"fault k": "fault kill", "fault kill n": "fault kill n1", "fault evict l": "fault evict ledger", "mode opt": "mode optimistic", "scenario w": "scenario wallet"} {
		if got := s.app.options(line); len(got) == 0 || got[0] != want {
			t.Errorf("%q goes on as %q", line, got)
		}
	}
}

func TestScenarioMenuFits80Columns(t *testing.T) {
	t.Parallel()
	s := loaded(t, 80, 24, Config{Lab: &fakeLab{status: demoStatus()}})
	s.press("s")
	s.mustNotShow("philosophers")
	s.press("m", "home")
	for _, x := range demo.Scenarios {
		if row := s.lineWith("  " + x.Name + "  "); !strings.Contains(row, x.Does) {
			t.Errorf("the row of %s is %q", x.Name, row)
		}
		s.mustShow("1-7 switch")
		if flowing := strings.Join(strings.Fields(strings.ReplaceAll(s.view(), "│", " ")), " "); !strings.Contains(flowing, x.Right) {
			t.Errorf("the description of %s is cut:\n%s", x.Name, s.view())
		}
		s.press("down")
	}
}
