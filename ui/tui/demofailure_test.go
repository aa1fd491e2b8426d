package tui

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
)

// Reproduce returns a short trace that has every state of a lane.
func (l *fakeLab) Reproduce(_ context.Context, name string, fixed bool) (demo.Trace, error) {
	type cells = []demo.TraceCell
	cell := func(state demo.LaneState, label string) demo.TraceCell {
		return demo.TraceCell{State: state, Label: label}
	}
	stored, stock := cell(demo.LaneHolds, "alice"), cell(demo.LaneIdle, "stock 10")
	down := cell(demo.LaneDown, "down")
	return demo.Trace{
		On: "1 embedded node", Lanes: []string{"Redis", "alice", "storage"}, Code: "-- a comment\nreturn 0", Result: "The result.", Damaged: !fixed,
		Steps: []demo.TraceStep{
			{Text: "A acquires.", From: "alice", To: "Redis", Cells: cells{stored, cell(demo.LaneHolds, "token 1"), stock}},
			{At: 2 * time.Millisecond, Text: "A is paused.", Cells: cells{stored, cell(demo.LanePaused, "paused"), stock}},
			{
				At: 2 * time.Second, Text: "A writes.", From: "alice", To: "storage",
				Cells: cells{down, cell(demo.LaneHarm, "write 9"), cell(demo.LaneHarm, "9, not 8")},
			},
		},
	}, l.note(fmt.Sprint(name, " ", fixed))
}

func TestDemoFailureScreen(t *testing.T) {
	s, _ := demoScreen(t, 80, 24, demoWell())
	s.press("c", "3", "end")
	golden.RequireEqual(t, s.view()+"\n")
	for _, w := range []int{screen.MinWidth, 60, 80, 120, 200} {
		for h := screen.MinHeight; h < 40; h++ {
			s.resize(w, h)
			s.mustShow("A writes.", "The result.", "esc back")
			if slices.ContainsFunc(s.lines(), func(l string) bool { return text.AnsiWidth(l) != w }) {
				t.Fatalf("a line is not %d wide:\n%s", w, s.view())
			}
		}
	}
}

func TestDemoFailureKeys(t *testing.T) {
	s, l := demoScreen(t, 80, 24, demoWell())
	for _, c := range []struct {
		keys         string
		wait         time.Duration
		shows, hides string
	}{
		{"c", 0, "A node's clock jumps ahead", "Step"},
		{"2", 0, "A acquires.", "A is paused."},
		{"", 2 * time.Second, "A is paused.", "FAILED"},
		{"space", time.Minute, "Step 2 of 3", "FAILED"},
		{"left left", time.Minute, "Step 1 of 3", "is paused"},
		{"space", time.Minute, "FAILED", "PASSED"},
		{"f", 0, "Fix: ", "PASSED"},
		{"right right right", 0, "PASSED", "FAILED"},
		{"r", 0, "Step 1 of 3", "PASSED"},
		{"esc", 0, ">  2", "Step"},
		{"1 q", 0, "Explanation", "Classic failures and"},
	} {
		for key := range strings.FieldsSeq(c.keys) {
			s.press(strings.Replace(key, "space", " ", 1))
		}
		s.now = s.now.Add(c.wait)
		s.tick()
		s.mustShow(c.shows)
		s.mustNotShow(c.hides)
	}
	if got, want := strings.Join(l.did, ", "), "clock false, clock true, clock true, failover false"; got != want {
		t.Errorf("ran %q, want %q", got, want)
	}
	l.err = errBoom
	s.press("c", "1", "right", " ")
	s.mustShow("The run failed: boom")
}

func TestHelpOpensOnEveryDemoScreenBelowItsHeader(t *testing.T) {
	for keys, listed := range map[string]string{
		"": "change scenario", "c": "A node's clock jumps", "c 2": "last step", "F": "heal all", "m": "redlock+fence",
	} {
		for _, closes := range []string{"?", "esc", "q"} {
			s := newScreen(t, 80, 24, plain, Config{Lab: &fakeLab{status: demoWell()}})
			s.load(incident())
			s.tick()
			s.press(strings.Fields(keys)...)
			before := s.view()
			header := s.lines()[0]
			s.pressNow("?")
			s.mustShow("Help", listed)
			if s.lines()[0] != header {
				t.Errorf("after %q the help changes the header from %q to %q", keys, header, s.lines()[0])
			}
			s.pressNow(closes)
			if s.view() != before {
				t.Errorf("after %q, %s does not return from the help:\n%s", keys, closes, s.view())
			}
		}
	}
}

func TestTheKeysOfTheDemoWorkInAnExampleFailure(t *testing.T) {
	for key, want := range map[string]struct{ did, shown string }{
		"b": {did: "stuck holder", shown: "HOLDER"},
		"n": {did: "scene stuck lock"},
		"F": {shown: "heal all"},
		"m": {shown: "Modes"},
		"c": {shown: "Example failures and their fixes"},
		"5": {shown: "to get a lock stuck"},
	} {
		s, l := demoScreen(t, 80, 24, demoWell())
		s.press("c", "2")
		s.mustShow("Step 1 of 3")
		l.did = nil
		s.press(key)
		s.mustShow(want.shown)
		s.mustNotShow("Step 1 of 3")
		if !strings.HasPrefix(strings.Join(l.did, ", "), want.did) {
			t.Errorf("%s did %q, want %q", key, l.did, want.did)
		}
	}
}
