package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
	"dlock/lockcore/testdata/ostest"
)

// scenes are the screens that are kept as files.
var scenes = []struct {
	name string
	lab  bool // a demo
	tour bool // the tour
	keys []string
	snap func() inspect.Snapshot // the incident if there is none
}{
	{name: "locks"},
	{name: "detail", keys: []string{"enter"}},
	{name: "kinds", snap: kinds},
	{name: "detail-shared", snap: kinds, keys: []string{"/", "y", "e", "a", "r", "l", "y", "enter", "enter"}},
	{name: "detail-waited", keys: []string{"/", "u", "s", "-", "e", "a", "s", "t", "enter", "enter"}},
	{name: "cluster", snap: cluster},
	{name: "cluster-nodes", snap: cluster, keys: []string{"2", "j"}},
	{name: "empty", snap: nothing},
	{name: "unreached", snap: unreached},
	{name: "nodes", keys: []string{"2", "j", "j"}},
	{name: "events", keys: []string{"3"}},
	{name: "events-of", keys: []string{"/", "u", "s", "-", "e", "a", "s", "t", "enter", "e"}},
	{name: "findings", keys: []string{"6", "j", "j"}},
	{name: "help", keys: []string{"?"}},
	{name: "release", keys: []string{"j", "j", "X", "r", "e"}},
	{name: "choose", keys: []string{"X"}},
	{name: "demo", lab: true},
	{name: "faults", lab: true, keys: []string{"F", "down", "down"}},
	{name: "targets", lab: true, keys: []string{"F", "l"}},
	{name: "modes", lab: true, keys: []string{"m", "down"}},
	{name: "scenarios", lab: true, keys: []string{"s"}},
	{name: "demo-workers", lab: true, keys: []string{"5"}},
	{name: "tour", tour: true},
}

func TestScreens(t *testing.T) {
	t.Parallel()
	for _, size := range []struct {
		w, h  int
		looks map[string]look
	}{
		{170, 30, map[string]look{"plain": plain}}, // where the table of locks has all its columns
		{120, 36, map[string]look{"colour": coloured, "mono": mono, "ascii": ascii}},
		{100, 30, map[string]look{"plain": plain}},
		{80, 24, map[string]look{"colour": sixteen, "ascii": ascii}},
		{60, 16, map[string]look{"plain": plain}},
		{48, 10, map[string]look{"plain": plain}},
	} {
		for _, sc := range scenes {
			if size.w > 120 && (sc.keys != nil || sc.lab || sc.tour) {
				continue
			}
			looks := size.looks
			if sc.lab || sc.tour {
				looks = map[string]look{"colour": coloured, "mono": mono, "ascii": ascii}
			}
			for name, l := range looks {
				t.Run(fmt.Sprintf("%s-%dx%d-%s", sc.name, size.w, size.h, name), func(t *testing.T) {
					c := Config{Env: "PROD"}
					if sc.lab {
						c = Config{Title: "demo", Lab: &fakeLab{status: demoStatus()}}
					}
					if sc.tour {
						c = Config{Title: "tour", Tour: &fakeTour{status: tourStatus()}}
					}
					s := newScreen(t, size.w, size.h, l, c)
					s.app.tour.Wanted = tourStatus().Step
					snap := incident
					if sc.snap != nil {
						snap = sc.snap
					}
					if sc.lab {
						snap = func() inspect.Snapshot { return snapshotOf(demoStatus()) }
					}
					s.load(snap())
					s.tick()
					for _, k := range sc.keys {
						s.press(k)
					}
					if s.app.dialog.TakesText() {
						s.pressNow("pgup") // takes away the remark on the last key
					}
					if ostest.Windows && strings.Contains(s.view(), "ctrl+z\x1b") {
						t.Skip("Windows cannot suspend a program, so the help dims that key")
					}
					if sc.name == "locks" { // the one scene that is kept whole
						golden.RequireEqual(t, s.view()+"\n")
						return
					}
					golden.RequireEqual(t, s.maskedView()+"\n")
				})
			}
		}
	}
}
