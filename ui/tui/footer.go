package tui

import (
	"slices"

	"dlock/ui/text"
)

// keyHints are the hints for the keys that work in the view. Help stands first, the
// way out last.
func (a *App) keyHints() []hint {
	const undoWeight = 77 // the way back comes before the ways on
	var hints []hint
	for _, b := range a.keys {
		if b.hint == "" || !b.worksIn(a.view) || b.whyOff(a) != "" || b.idle != nil && b.idle(a) {
			continue
		}
		h := hint{keysText(&a.kit.g, b.keys[0]), b.hint, b.weight}
		if b.undo != nil && b.undo(a) != "" {
			h.word, h.weight = b.undo(a), undoWeight
		}
		hints = append(hints, h)
	}
	return hints
}

// hint is a key and the word for what it does.
type hint struct {
	key, word text.Safe
	weight    int
}

// hints draws the key line, the least important hints left out until the rest fits.
func (sc *scene) hints(hints []hint) string {
	const gap = 3
	width := func(hs []hint) int {
		w := 1
		for _, h := range hs {
			w += text.Width(h.key) + 1 + text.Width(h.word) + gap
		}
		return w - gap + 1
	}
	for len(hints) > 0 && width(hints) > sc.lay.w {
		least := 0
		for i := range hints {
			if hints[i].weight < hints[least].weight {
				least = i
			}
		}
		hints = slices.Delete(slices.Clone(hints), least, least+1)
	}
	l := newLine(sc.lay.w).add(sc.plain, " ")
	for i, h := range hints {
		if i > 0 {
			l.add(sc.plain, blanks(gap))
		}
		l.add(sc.key, h.key).add(sc.dim, " "+h.word)
	}
	return l.String()
}

// message draws the line above the keys. A sentence that is too long for it
// is cut at its end, so the first words must carry it.
func (sc *scene) message(st style, s text.Safe) string {
	l := newLine(sc.lay.w)
	if s == "" {
		return l.String()
	}
	l.add(st, " "+sc.g.fit.Truncate(s, max(0, sc.lay.w-3))+" ")
	return l.String()
}
