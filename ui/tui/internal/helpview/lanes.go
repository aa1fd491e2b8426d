package helpview

import (
	"slices"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/lanes"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/screen"
)

// laneHelp explains the symbols of the lanes, as far as they pass the help's filter.
func (v *View) laneHelp(sc *screen.Context, w int) []string {
	const columnCells = 29
	symbols := filter.Keep(v.Filter, lanes.Symbols(sc.ASCII), func(t *filter.Term, s *lanes.Symbol) bool {
		return t.Contains("lanes", string(s.Glyph), string(s.Meaning))
	})
	if len(symbols) == 0 {
		return nil
	}
	title := draw.NewLine(w).Add(sc.Strong, "LANES").Add(sc.Plain, " (holds over time; now is on the right)")
	lines := []string{draw.NewLine(w).String(), title.String()}
	for row := range slices.Chunk(symbols, max(1, w/columnCells)) {
		ln := draw.NewLine(w)
		for i, s := range row {
			ln.To(i*columnCells).Add(sc.Key, s.Glyph).Add(sc.Plain, " "+s.Meaning)
		}
		lines = append(lines, ln.String())
	}
	return lines
}
