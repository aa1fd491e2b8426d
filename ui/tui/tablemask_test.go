package tui

import (
	"strings"

	"github.com/charmbracelet/x/ansi"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/lockview"
	"dlock/ui/tui/internal/screen"
)

// maskedTable is the view of locks without the table's columns, for goldens that are about
// something else. A row keeps its cursor and its mark, followed by its key and dots.
// Dialogs are drawn over the result.
type maskedTable struct {
	*lockview.View
	removed []string // the head and the rows, as they were last drawn
}

func (m *maskedTable) Render(sc *screen.Context) []string {
	const indent = 2 // cells for the cursor and the mark
	lines := m.View.Render(sc)
	left, w := (sc.Layout.Width-sc.Layout.Inner())/2, sc.Layout.Inner()
	if len(m.Rows) > 0 {
		w -= sc.Layout.Beside
	}
	labels := []text.Safe{"(columns)"}
	for i, to := m.Window(); i < to; i++ {
		labels = append(labels, screen.Live.Key(m.IDs[i].Key))
	}
	m.removed = nil
	at := 0 // the first line has the title
	for _, label := range labels {
		at++
		for strings.Contains(strings.ToLower(lines[at]), " no leader ") { // such a row has no columns
			at++
		}
		border, rest := cutCells(lines[at], left)
		row, rest := cutCells(rest, w)
		cursor, _ := cutCells(row, indent)
		mask := draw.NewLine(w-indent).Add(sc.Plain, label+" "+text.Repeat(".", w)).String()
		lines[at] = border + cursor + mask + rest
		m.removed = append(m.removed, row)
	}
	return lines
}

// cutCells splits a styled line after n cells, and after a reset that follows them.
func cutCells(line string, n int) (left, right string) {
	right = line
	for n > 0 && right != "" {
		_, cells, bytes, _ := ansi.DecodeSequence(right, ansi.NormalState, nil)
		n, right = n-cells, right[bytes:]
	}
	right = strings.TrimPrefix(right, "\x1b[0m")
	return strings.TrimSuffix(line, right), right
}

// splitView returns the screen with the table of locks masked, and the lines of that table.
func (s *testScreen) splitView() (masked string, table []string) {
	m := &maskedTable{View: s.app.locks}
	s.app.views[viewLocks] = m
	defer func() { s.app.views[viewLocks] = m.View }()
	masked = s.view()
	checkScreen(s.t, masked, s.app.w, s.app.h)
	return masked, m.removed
}

// maskedView is the screen for a golden that must not depend on the columns of the table of locks.
func (s *testScreen) maskedView() string {
	masked, _ := s.splitView()
	return masked
}
