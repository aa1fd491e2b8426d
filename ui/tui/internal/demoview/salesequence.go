package demoview

import (
	"cmp"
	"slices"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

// Sale is one of the flash sales that the screen leads through.
type Sale struct {
	Mode demo.Mode
	// Faults says that the sale has its default faults.
	Faults      bool
	title, does text.Safe
}

// sales each change one thing about the sale before.
var sales = []Sale{
	{demo.None, false, "no lock", "without a lock"},
	{demo.Redlock, false, "lock", "with a lock"},
	{demo.Redlock, true, "lock + pause", "with the same lock, and pause one holder"},
	{demo.Fenced, true, "lock + pause + fencing", "with the same pause, and fencing tokens"},
}

func (x Sale) is(m demo.Mode, faults string) bool { return x.Mode == m && x.Faults == (faults != "") }

// presentSale is the index in sales of what runs in a mode, or -1.
func presentSale(s *demo.Status, m demo.Mode) int {
	return slices.IndexFunc(sales, func(x Sale) bool { return isSale(s) && x.is(m, s.Scenario.Weather) })
}

// InSale reports whether the scenario is the flash sale.
func (v *View) InSale() bool { return isSale(&v.Latest) }

// LeaveSale returns to the scenario from before the sale. It is the zero action during a change.
func (v *View) LeaveSale() Action {
	if v.IsChanging() {
		return Action{}
	}
	return Action{Scenario: cmp.Or(v.beforeSale, demo.Scenarios[0].Name)}
}

// NextSale is the sale after the present one, or else the first. It is nil during a change.
func (v *View) NextSale() *Sale {
	if len(v.changing) == 0 {
		return &sales[(presentSale(&v.Latest, v.Latest.Mode)+1)%len(sales)]
	}
	return nil
}

// saleTips lead to the next of the sales. In another mode they lead to its lock with the other fencing.
func (m *demoStatus) saleTips() []tip {
	at := presentSale(&m.Status, m.modeInfo.Mode)
	tips := []tip{{"n", "to rerun the sale " + sales[(at+1)%len(sales)].does}}
	if at == len(sales)-1 {
		return append([]tip{{"m", "to try other locks under the same faults, or n to start again"}}, classicFailures)
	}
	other := slices.IndexFunc(demo.Modes, func(x demo.ModeInfo) bool {
		return x.Mode.Base() == m.Mode && x.Fenced != m.modeInfo.Fenced
	})
	if other >= 0 {
		with := text.Safe("with")
		if m.modeInfo.Fenced {
			with = "without"
		}
		does := "to rerun the sale " + with + " fencing"
		return append([]tip{{modeKeys(demo.Modes[other].Mode), does}}, tips...)
	}
	return tips
}

func (m *demoStatus) salesPanel(sc *screen.Context) panel {
	w := sc.Layout.Inner()
	column := max(len("> lock + pause "), min(26, w/len(sales)))
	title := draw.NewLine(w)
	result := draw.NewLine(w)
	for i, x := range sales {
		on := i == presentSale(&m.Status, m.modeInfo.Mode)
		at := i*column + 2
		name := screen.FirstWithin(w-at, x.title, "pause + fencing", "+ fencing")
		st := sc.Plain
		mark := text.Safe(" ")
		if on {
			st = sc.Strong
			mark = sc.Glyph.Cursor
		}
		title.To(at-2).Add(st, mark+" "+name)

		j := slices.IndexFunc(m.Table, func(t demo.ModeTally) bool {
			return t.Sale.Number > 0 && x.is(t.Mode, t.Weather)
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
