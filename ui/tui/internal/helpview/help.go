// Package helpview is the help screen: the keys that it is given, the filter terms, the words of the
// table, and a legend of states and glyphs.
package helpview

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// View lists the keys of a view, as the key map has them, the terms of a filter,
// and what words and glyphs mean.
type View struct {
	screen.Filtered
	scroll draw.Scroller
}

// Key is one row of the help.
type Key struct {
	Group, Keys, Label text.Safe
	// Name is the word for the command line.
	Name string
	// WhyOff is why the key does not work now, "" if it does.
	WhyOff text.Safe
}

// Navigate scrolls.
func (v *View) Navigate(m draw.Move) { v.scroll.Navigate(m) }

// Render draws the help for keys that are in the order of their groups.
func (v *View) Render(sc *screen.Context, all []Key) []string {
	w, h := sc.Layout.Width-4, sc.Layout.Body()
	var lines []string
	if !v.Filter.Empty() {
		lines = slices.Concat(
			v.keyLines(sc, all, w, 1),
			v.filterHelp(sc, w),
			v.matchingStatuses(sc, w),
			v.tableHelp(sc, w),
		)
		lines = append(lines, v.laneHelp(sc, w)...)
		if len(lines) == 0 {
			v.Unfiltered = len(all)
			lines = sc.Paragraph(w, v.NoMatchText(sc, "key"))
		}
	} else if w >= 116 { // narrower, three columns would cut their text
		columns := draw.SideBySide(w, v.keysAndTerms(sc, all, w*62/100-2, 2), legend(sc, w-w*62/100))
		lines = append(essentials(sc, all, w), columns...)
	} else {
		blank := []string{draw.NewLine(w).String()}
		lines = slices.Concat(essentials(sc, all, w), v.keysAndTerms(sc, all, w, 1+w/72), blank, legend(sc, w))
	}
	v.scroll.Set(len(lines), h-2)
	remark := v.scroll.Position(&sc.Kit, "esc close")
	return sc.Pane(sc.Layout.Width, h, "Help"+v.Filter.Title(), remark, v.scroll.Show(lines))
}

func (v *View) keysAndTerms(sc *screen.Context, all []Key, w, columns int) []string {
	keys := append(v.keyLines(sc, all, w, columns), draw.NewLine(w).String())
	return slices.Concat(keys, v.filterHelp(sc, w), v.tableHelp(sc, w), v.laneHelp(sc, w))
}

// keyLines lists the bindings by group, in one column or two.
func (v *View) keyLines(sc *screen.Context, all []Key, w, columns int) []string {
	colW := (w - 2*(columns-1)) / columns
	var blocks [][]string
	for _, g := range slices.Compact(fn.Map(all, func(k Key) text.Safe { return k.Group })) {
		var block []string
		for _, b := range all {
			if b.Group != g {
				continue
			}
			matches := func(t *filter.Term) bool { return t.Contains(string(b.Keys), string(b.Label), string(g), b.Name) }
			if !v.Filter.Match(matches) {
				continue
			}
			if block == nil {
				block = append(block, draw.NewLine(colW).Add(sc.Strong, g).String())
			}
			ln := draw.NewLine(colW)
			st := sc.Plain
			if b.WhyOff != "" {
				st = sc.Dim
			}
			keysWidth := max(9, text.Width(b.Keys)) // a command in place of a key may be longer
			ln.Add(sc.Key, sc.Fit(b.Keys, keysWidth)).Add(st, " "+sc.Truncate(b.Label, colW-keysWidth-1))
			block = append(block, ln.String())
			if b.WhyOff != "" {
				block = append(block, draw.Hanging(draw.NewLine(colW), 12, sc.Dim, "disabled: "+b.WhyOff)...)
			}
		}
		if block != nil {
			blocks = append(blocks, append(block, draw.NewLine(colW).String()))
		}
	}

	if columns == 1 {
		return slices.Concat(blocks...)
	}
	total := 0
	for i, b := range blocks {
		total += len(b)
		if i == len(blocks)-1 {
			blocks[i] = b[:len(b)-1] // nothing follows it
		}
	}
	var left, right []string
	for _, b := range blocks {
		if len(left)+len(b) <= (total+1)/2+2 || len(left) == 0 {
			left = append(left, b...)
		} else {
			right = append(right, b...)
		}
	}
	return draw.SideBySide(w, left, right)
}

func legendRow(sc *screen.Context, w int, st draw.Style, glyph, meaning text.Safe) string {
	ln := draw.NewLine(w).Add(st, glyph)
	return ln.Add(sc.Plain, " ").To(13).Add(sc.Plain, sc.Truncate(meaning, ln.Room())).String()
}

// onlyOnRedis are the statuses that need votes, a trace, or keys that may be data.
var onlyOnRedis = []inspect.StatusName{
	inspect.StatusSplit, inspect.StatusPartial, inspect.StatusDegraded, inspect.StatusConvoy,
	inspect.StatusExpiring, inspect.StatusPerhaps, inspect.StatusData, inspect.StatusNoLock,
}

func legend(sc *screen.Context, w int) []string {
	var out []string
	head := func(s text.Safe) { out = append(out, draw.NewLine(w).Add(sc.Strong, s).String()) }
	row := func(st draw.Style, glyph, s text.Safe) { out = append(out, legendRow(sc, w, st, glyph, s)) }
	status := func(name inspect.StatusName) {
		st, badge := sc.Badge(inspect.Status{Name: name})
		row(st, badge, meaning(sc, name))
	}

	if !sc.Target().OnRedis() && !sc.Several {
		head("STATUSES, by severity")
		for _, name := range filter.StatusNames {
			if !slices.Contains(onlyOnRedis, name) {
				status(name)
			}
		}
		return out
	}

	voting := hasVotes(sc)
	if voting {
		head("VOTES")
		row(sc.Calm, sc.Glyph.This, "has the holder's token")
		row(sc.Other, sc.Glyph.Other, "has another token")
		row(sc.Dim, sc.Glyph.Free, "key not present")
		row(sc.Weak, sc.Glyph.Silent, "unreachable")
		row(sc.Weak, sc.Glyph.Unknown, "not readable")
		replica, st := sc.NodeGlyph(inspect.NodeReplica)
		row(st, replica, "replica or quarantined")
		out = append(out, draw.NewLine(w).String())
	}

	head("STATUSES, by severity")
	for _, name := range filter.StatusNames {
		needsVotes := name == inspect.StatusDegraded || name == inspect.StatusSplit || name == inspect.StatusPartial
		switch {
		case name == inspect.StatusExpiring:
		case !voting && needsVotes && sc.Counts.ByStatus[inspect.Status{Name: name}] == 0:
			// On one server, only a lock of several keys has votes.
		default:
			status(name)
		}
		if name == inspect.StatusDegraded && voting {
			row(sc.Plain, "", "with no redundancy left")
		}
	}
	row(sc.Dim, "HELD "+sc.Glyph.Expiring, words.StatusMeaning(inspect.StatusExpiring))
	row(sc.Plain, "LOST?", "? marks an unconfirmed status")
	out = append(out, draw.NewLine(w).String())
	if voting {
		row(sc.Plain, "quorum", "more than half of the nodes")
	}
	row(sc.Plain, "drift", "allowance for clock error")
	row(sc.Plain, "fence", "fencing token")
	return out
}

// filterHelp lists the terms of a filter, as far as they pass the help's own filter.
func (v *View) filterHelp(sc *screen.Context, w int) []string {
	const termCells = 14
	oneOf := func(all ...[]string) text.Safe {
		return words.Join(" ", fn.Map(all, func(some []string) text.Safe {
			return words.Prose(strings.Join(some, " "))
		})...)
	}
	var out []string
	for _, row := range [][2]text.Safe{
		{"orders", "key or holder contains the text"},
		{"orders:*", "glob pattern"},
		{"^orders 42$", "starts with, ends with"},
		{"orders|cart", "match either (not a regex)"},
		{"!orders", "exclude matches; ! negates any term"},
		{`"a b"`, "text with spaces"},
		{"is:", oneOf(filter.Presets)},
		{"state:", oneOf(filter.StateWords)},
		{"flag:", oneOf(filter.SignWords, filter.FlagWords)},
		{"owner:web", "holder name or token contains the text"},
		{"node:n2", "stored on this node"},
		{"library:", "lock library, such as redisson"},
		{"kind:", "lock type, such as mutex"},
		{"finding:", "finding ID, such as no-expiry"},
	} {
		texts := []string{"filter", string(row[0]), string(row[1])}
		if strings.HasSuffix(string(row[0]), ":") { // so that a whole term, such as is:mine, finds its row
			texts = append(texts, fn.Map(strings.Fields(string(row[1])), func(value string) string {
				return string(row[0]) + value
			})...)
		}
		if v.Filter.Match(func(t *filter.Term) bool { return t.Contains(texts...) }) {
			out = append(out, draw.Hanging(draw.NewLine(w).Add(sc.Key, row[0]), termCells, sc.Plain, row[1])...)
		}
	}
	if out == nil {
		return nil
	}
	title := draw.NewLine(w).Add(sc.Strong, "FILTER TERMS").Add(sc.Plain, " (press /; all terms must match)")
	return append([]string{title.String()}, out...)
}
