package tuitest

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/screen"
)

// PlainStyles draws without colours.
func PlainStyles() *screen.Styles {
	k, _ := draw.NewKit("", draw.DepthNone, false)
	return &screen.Styles{Kit: k}
}

// ContextOf is the context of a screen of w by h cells that shows a snapshot at Now.
func ContextOf(s *inspect.Snapshot, w, h int) *screen.Context {
	k := PlainStyles()
	return &screen.Context{
		Styles: k, Layout: screen.NewLayout(w, h, false), Snap: s, Loaded: true,
		Counts: Count(s, nil), Marks: &lockinfo.Marks{}, Now: Now, Wall: Now, Since: Ago(5 * time.Minute),
	}
}

// LineWith returns the first line that contains what, and fails the test if none does.
func LineWith(t *testing.T, lines []string, what string) string {
	t.Helper()
	for _, l := range lines {
		if strings.Contains(l, what) {
			return l
		}
	}
	t.Fatalf("no line has %q:\n%s", what, strings.Join(lines, "\n"))
	return ""
}

// Count counts each lock of a snapshot, without the shortcuts of [lockinfo.Counter].
func Count(s *inspect.Snapshot, before map[inspect.ID]lockinfo.Queue) lockinfo.Counts {
	return lockinfo.Count(s, before, func(yield func(*inspect.Lock, int) bool) {
		for _, l := range s.Locks {
			if !yield(l, 1) {
				return
			}
		}
	})
}
