package demoview

import (
	"time"

	"dlock/demo"
	"dlock/ui/tui/internal/screen"
)

// LockTable returns the heading and the rows of the table of locks, without a frame or a cursor.
func LockTable(sc *screen.Context, s demo.Status, now time.Time) []string {
	const noCursor = -1
	s.Renewals = nil // their mark shows a change, which a printed table does not have
	v := View{shown: newDemoStatus(s, now)}
	table := v.locksPanel(sc, v.shown.locks, noCursor, "")
	lines, _ := table.draw(table.want)
	return lines
}
