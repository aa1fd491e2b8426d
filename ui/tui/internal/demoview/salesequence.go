package demoview

import (
	"slices"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// presentSale is the index in [demo.Sales] of what runs, or -1.
func presentSale(s *demo.Status, m demo.Mode) int {
	return slices.IndexFunc(demo.Sales, func(x demo.Scene) bool { return isSale(s) && isSaleOf(x, m, s.Scenario.Weather) })
}

func isSaleOf(x demo.Scene, m demo.Mode, faults string) bool {
	return x.Mode == m && x.SaleFaults == (faults != "")
}

// InSale reports whether the scenario is the flash sale.
func (v *View) InSale() bool { return isSale(&v.Latest) }

func (m *demoStatus) salesPanel(sc *screen.Context) panel {
	w := sc.Layout.Inner()
	column := max(len("> lock + pause "), min(26, w/len(demo.Sales)))
	title := draw.NewLine(w)
	result := draw.NewLine(w)
	for i, x := range demo.Sales {
		on := i == presentSale(&m.Status, m.modeInfo.Mode)
		at := i*column + 2
		name := screen.FirstWithin(w-at, words.Prose(string(x.Name)), "pause + fencing", "+ fencing")
		st := sc.Plain
		mark := text.Safe(" ")
		if on {
			st = sc.Strong
			mark = sc.Glyph.Cursor
		}
		title.To(at-2).Add(st, mark+" "+name)

		j := slices.IndexFunc(m.Table, func(t demo.ModeTally) bool {
			return t.Sale.Number > 0 && isSaleOf(x, t.Mode, t.Weather)
		})
		tab(result, at)
		if j < 0 {
			result.Add(sc.Dim, "not run yet")
			continue
		}
		addSaleResult(sc, result, m.Table[j].Sale, column)
	}
	lines := []string{title.String(), result.String()}
	return panel{
		title: "Results: phones sold", rank: 2, least: len(lines), want: len(lines),
		draw: func(int) ([]string, text.Safe) { return lines, "worst sale of each" },
	}
}

// addSaleResult adds how many phones were sold. Without the word "sold", the number before OVERSOLD
// would read as the excess.
func addSaleResult(sc *screen.Context, ln *draw.Line, s demo.Sale, width int) {
	sold := words.Number(s.Sold)
	verdict, _ := s.Verdict()
	style := verdictStyle(sc, s, sc.Weak)
	isDecided := s.Oversold() > 0 || !s.SoldOut.IsZero()
	switch {
	case !isDecided:
		ln.Add(sc.Plain, sold+" so far")
	case width >= len("120 sold: OVERSOLD  "):
		ln.Add(sc.Strong, sold+" sold: ").Add(style, words.Prose(verdict))
	default:
		ln.Add(style, sold+"/"+words.Number(s.Phones)+" sold")
	}
}
