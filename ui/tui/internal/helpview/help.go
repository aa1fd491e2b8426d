// Package helpview is the help screen. For the table of locks it begins with the common keys and words. Then it lists
// the other keys that it is given, and the statuses. A search also finds
// the filter terms, the words of the table and the symbols of the lanes.
package helpview

import (
	"slices"
	"strings"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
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

// CommonKeys is the group of the keys that a new user of the table of locks needs. The table's words follow it.
const CommonKeys text.Safe = "COMMON KEYS"

// Navigate scrolls.
func (v *View) Navigate(m draw.Move) { v.scroll.Navigate(m) }

// Render draws the help for keys that are in the order of their groups.
func (v *View) Render(sc *screen.Context, all []Key) []string {
	w, h := sc.Layout.Width-4, sc.Layout.Body()
	var lines []string
	if v.Filter.Empty() {
		lines = slices.Concat(v.keySections(sc, all, w), v.legend(sc, w), topics(sc, w))
	} else {
		lines = v.searchResults(sc, all, w)
	}
	v.scroll.Set(len(lines), h-2)
	remark := v.scroll.Position(&sc.Kit, "esc close")
	return sc.Pane(sc.Layout.Width, h, "Help"+v.Filter.Title(), remark, v.scroll.Show(lines))
}

// columnWidth divides w into as many columns of at least some cells as fit.
func columnWidth(w, least int) int { return w / max(1, w/least) }

// section is a title, its rows in columns of a width, and a blank line.
func section(sc *screen.Context, w int, title text.Safe, rows []string, width int) []string {
	columns := w / width
	height := (len(rows) + columns - 1) / columns
	lines := []string{draw.NewLine(w).Add(sc.Strong, title).String()}
	for y := range height {
		ln := draw.NewLine(w)
		for i := y; i < len(rows); i += height {
			ln.Raw(rows[i], width)
		}
		lines = append(lines, ln.String())
	}
	return append(lines, draw.NewLine(w).String())
}

func groupsOf(keys []Key) []text.Safe {
	return slices.Compact(fn.Map(keys, func(k Key) text.Safe { return k.Group }))
}

func (v *View) keySections(sc *screen.Context, all []Key, w int) (lines []string) {
	const leastWidth = 37
	width := columnWidth(w, leastWidth)
	for _, group := range groupsOf(all) {
		var rows []string
		for _, k := range all {
			if k.Group == group {
				rows = append(rows, keyRow(sc, k, width))
			}
		}
		lines = append(lines, section(sc, w, group, rows, width)...)
		if group == CommonKeys {
			lines = append(lines, v.legendSection(sc, w, "WORDS IN THE TABLE", commonWords(sc))...)
		}
	}
	return lines
}

// keyRow is dimmed if the key does not work now. A line with the reason would move the other keys.
func keyRow(sc *screen.Context, k Key, w int) string {
	keyStyle := sc.Key
	labelStyle := sc.Plain
	if k.WhyOff != "" {
		keyStyle = sc.Dim
		labelStyle = sc.Dim
	}
	ln := draw.NewLine(w).Add(keyStyle, k.Keys).Add(sc.Plain, " ").To(10)
	return ln.Add(labelStyle, sc.Truncate(k.Label, ln.Room()-1)).String()
}

// topics names the parts of the help that only a search shows.
func topics(sc *screen.Context, w int) []string {
	return []string{
		draw.NewLine(w).Add(sc.Strong, "MORE").Add(sc.Plain, " (type / and a topic, or any word)").String(),
		legendRow(sc, w, sc.Key, "/filter", "the terms of a filter"),
		legendRow(sc, w, sc.Key, "/table", "the columns of the table, and their words"),
		legendRow(sc, w, sc.Key, "/lanes", "the symbols of the lanes"),
	}
}

func (v *View) searchResults(sc *screen.Context, all []Key, w int) []string {
	lines := slices.Concat(
		v.matchingKeys(sc, all, w),
		v.legend(sc, w),
		v.filterHelp(sc, w),
		v.tableHelp(sc, w),
		v.laneHelp(sc, w),
	)
	if len(lines) == 0 {
		v.Unfiltered = len(all)
		return sc.Paragraph(w, v.NoMatchText(sc, "key"))
	}
	return lines
}

// matchingKeys lists the keys that pass the help's filter, and why they are disabled.
func (v *View) matchingKeys(sc *screen.Context, all []Key, w int) (lines []string) {
	found := filter.Keep(v.Filter, all, func(t *filter.Term, k *Key) bool {
		return t.Contains(string(k.Keys), string(k.Label), string(k.Group), k.Name)
	})
	for _, group := range groupsOf(found) {
		var rows []string
		for _, k := range found {
			if k.Group != group {
				continue
			}
			rows = append(rows, keyRow(sc, k, w))
			if k.WhyOff != "" {
				rows = append(rows, draw.Hanging(draw.NewLine(w), 12, sc.Dim, "disabled: "+k.WhyOff)...)
			}
		}
		lines = append(lines, section(sc, w, group, rows, w)...)
	}
	return lines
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
		{"state:", oneOf(filter.StateWords())},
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
