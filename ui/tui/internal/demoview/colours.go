package demoview

import (
	"strings"

	"dlock/ui/text"
	"dlock/ui/tui/draw"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/words"
)

// forProjector is sc with bold headings and no faint text, which a projector washes out.
func forProjector(sc *screen.Context) *screen.Context {
	c := *sc
	styles := *sc.Styles
	styles.Theme = styles.WithoutFaint()
	c.Styles = &styles
	return &c
}

// workerStyle is the worker's colour, or otherwise if it has none.
func workerStyle(sc *screen.Context, name string, otherwise draw.Style) draw.Style {
	if screen.WorkerIndex(name) < 0 {
		return otherwise
	}
	return sc.HolderStyle(words.Name(name), otherwise)
}

// workerLetter stands in for the worker's colour: D for worker-4. It is "" where there are
// colours, or more workers than letters.
func (m *demoStatus) workerLetter(sc *screen.Context, name string) text.Safe {
	const letters text.Safe = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	i := screen.WorkerIndex(name)
	if _, coloured := sc.Series(i); coloured || i < 0 || max(i+1, len(m.Workers)) > len(letters) {
		return ""
	}
	return letters[i : i+1]
}

// workerLabel is the worker's name, behind its letter if it has one.
func (m *demoStatus) workerLabel(sc *screen.Context, name string) text.Safe {
	return words.Join(" ", m.workerLetter(sc, name), words.Name(name))
}

func addColoured(sc *screen.Context, ln *draw.Line, s text.Safe) {
	for s != "" {
		n := strings.IndexAny(string(s), " ,")
		if n < 0 {
			n = len(s)
		}
		word := s[:max(1, n)]
		if strings.HasPrefix(string(word), "worker-") {
			ln.Add(workerStyle(sc, string(word), sc.Plain), word)
		} else {
			ln.Add(sc.Plain, word)
		}
		s = s[len(word):]
	}
}
