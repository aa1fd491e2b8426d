package tui

// The smallest screen that anything useful fits on.
const (
	minWidth  = 60
	minHeight = 16
)

// sideShare is how many percent of the width the right one of two panes gets.
const sideShare = 38

// layout is how a screen of a size is divided. All numbers are cells.
type layout struct {
	w, h     int
	tooSmall bool
	header   int  // lines of the header
	boxed    bool // panes have borders
	// The panel of the view of locks takes lines below the table or columns beside it,
	// borders included.
	below, beside int
}

// layoutFor divides a screen. zoom leaves everything to the main pane.
func layoutFor(w, h int, zoom bool) layout {
	l := layout{w: max(0, w), h: max(0, h)}
	if w < minWidth || h < minHeight {
		l.tooSmall = true
		return l
	}
	l.boxed = w >= 100 && h >= 24
	switch {
	case zoom:
		l.header = 1
	case l.boxed:
		l.header = 3
	default:
		l.header = 2
	}
	switch {
	case zoom:
	case w >= 160 && h >= 40:
		l.beside = w * sideShare / 100
	case l.boxed:
		l.below = min(12, max(9, l.body()*2/5))
	case h >= 22:
		l.below = 6
	default:
		l.below = 4
	}
	return l
}

// body is the height between the header and the two lines at the bottom.
func (l layout) body() int { return l.h - l.header - 2 }

// inner is the width inside the main pane.
func (l layout) inner() int {
	if l.boxed {
		return l.w - 4
	}
	return l.w
}

// chrome is how many lines of a pane are not content.
func (l layout) chrome() int {
	if l.boxed {
		return 2
	}
	return 1
}
