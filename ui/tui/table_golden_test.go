package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/inspect"
)

// TestLockTableScreens keeps the head and the rows of the table of locks, which the other
// goldens mask. Only these files and the scene "locks" of TestScreens depend on its columns.
func TestLockTableScreens(t *testing.T) {
	t.Parallel()
	add := func(all *strings.Builder, s *testScreen, as string) {
		_, table := s.splitView()
		fmt.Fprintf(all, "%dx%d %s\n%s\n", s.app.w, s.app.h, as, strings.Join(table, "\n"))
	}
	for name, snap := range map[string]func() inspect.Snapshot{"kinds": kinds, "cluster": cluster, "empty": nothing, "marks": incident} {
		t.Run(name, func(t *testing.T) {
			var all strings.Builder
			for _, c := range []struct {
				w, h int
				as   string
				look look
			}{
				{170, 30, "plain", plain}, {120, 36, "colour", coloured}, {120, 36, "mono", mono}, {120, 36, "ascii", ascii},
				{100, 30, "plain", plain}, {80, 24, "colour", sixteen}, {80, 24, "ascii", ascii}, {60, 16, "plain", plain},
			} {
				s := newScreen(t, c.w, c.h, c.look, Config{})
				s.load(snap())
				s.tick()
				if name == "marks" {
					s.press("m", "m", "m", "G", "m", "g")
				}
				add(&all, s, c.as)
			}
			golden.RequireEqual(t, all.String())
		})
	}
	for _, state := range onCallStates {
		t.Run("oncall-"+state, func(t *testing.T) {
			var all strings.Builder
			for _, size := range onCallSizes {
				add(&all, onCallScreen(t, state, size[0], size[1], plain), "plain")
			}
			golden.RequireEqual(t, all.String())
		})
	}
}
