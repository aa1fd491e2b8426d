package tui

import (
	"fmt"
	"strings"
	"time"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/demoview"
	"dlock/ui/tui/internal/screen"
)

// DemoTable returns the demo's table of locks as lines of plain text, for a status from [demo.Demo.Look].
func DemoTable(s demo.Status, now time.Time, ascii bool) string {
	// From this width on, the table names the nodes and counts their votes.
	const width = 100
	kit, _ := draw.NewKit("", draw.DepthNone, ascii) // the default theme exists
	sc := &screen.Context{Styles: &screen.Styles{Kit: kit}, Layout: screen.Layout{Width: width}}
	var b strings.Builder
	for _, line := range demoview.LockTable(sc, s, now) {
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return b.String()
}

// DemoLegend explains the votes in a [DemoTable].
func DemoLegend(ascii bool) string {
	const legend = `Under each node, %s is a vote for the holder, %s for another worker, %s is free and %s is down;
%s means no reply in time, and %s that the holder changed while the nodes were read.
`
	kit, _ := draw.NewKit("", draw.DepthNone, ascii) // the default theme exists
	g := kit.Glyph
	return fmt.Sprintf(legend, g.This, g.Other, g.Free, g.Silent, g.Unknown, g.Several)
}
