package screen

import (
	"slices"
	"strings"

	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
)

// Hint is a key and the word for what it does.
type Hint struct {
	Key, Word text.Safe
	Weight    int
	// Off dims a key that does not apply at the moment.
	Off bool
}

// HintLine draws the key line, the least important hints left out until the rest fits.
func (sc *Context) HintLine(hints []Hint) string {
	const gap = 3
	width := func(hs []Hint) int {
		w := 1
		for _, h := range hs {
			w += text.Width(h.Key) + 1 + text.Width(h.Word) + gap
		}
		return w - gap + 1
	}
	for len(hints) > 0 && width(hints) > sc.Layout.Width {
		least := 0
		for i := range hints {
			if hints[i].Weight < hints[least].Weight {
				least = i
			}
		}
		hints = slices.Delete(slices.Clone(hints), least, least+1)
	}
	l := draw.NewLine(sc.Layout.Width).Add(sc.Plain, " ")
	for i, h := range hints {
		if i > 0 {
			l.Add(sc.Plain, draw.Blanks(gap))
		}
		key := sc.Key
		if h.Off {
			key = sc.Dim
		}
		l.Add(key, h.Key).Add(sc.Dim, " "+h.Word)
	}
	return l.String()
}

// MessageLine draws the line above the keys. A sentence that is too long for it
// is cut at its end, so the first words must carry it.
func (sc *Context) MessageLine(st draw.Style, s text.Safe) string {
	l := draw.NewLine(sc.Layout.Width)
	if s == "" {
		return l.String()
	}
	l.Add(st, " "+sc.Truncate(s, max(0, sc.Layout.Width-messageMargins))+" ")
	return l.String()
}

// messageMargins is the number of cells of a message line that have no text.
const messageMargins = 3

// WrapMessage divides a text into parts that each fit a [Context.MessageLine] of that width.
func WrapMessage(s text.Safe, width int) []text.Safe { return text.HardWrap(s, width-messageMargins) }

// CompletionLine draws the completions of a field in place of the key line, or usage if there are
// none.
func (sc *Context) CompletionLine(f *draw.TextField, options []string, usage text.Safe) string {
	l := draw.NewLine(sc.Layout.Width).Add(sc.Plain, " ")
	if len(options) == 0 {
		if usage != "" {
			return l.Add(sc.Dim, usage).String()
		}
		return sc.HintLine([]Hint{{Key: "enter", Word: "run", Weight: 3}, {Key: "esc", Word: "cancel", Weight: 4}})
	}
	l.Add(sc.Key, "tab").Add(sc.Plain, "  ")
	for _, o := range options {
		// Of a line with arguments only the last is said.
		if _, last, found := strings.CutLast(o, " "); found {
			o = last
		}
		if f.Prompt == draw.FilterPrompt {
			o = o[strings.IndexByte(o, ':')+1:] // the field stands there already
		}
		s := text.CleanMax(o, 40)
		if l.Used+text.Width(s)+4 > l.Width {
			return l.Add(sc.Dim, sc.Glyph.Ellipsis).String()
		}
		l.Add(sc.Plain, s).Add(sc.Plain, "  ")
	}
	return l.String()
}
