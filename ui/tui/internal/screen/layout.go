package screen

import (
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// The smallest screen that anything useful fits on.
const (
	MinWidth  = 60
	MinHeight = 8
)

// FullHeight is the least height of a screen that is not [Layout.Short].
const FullHeight = 16

// SideShare is how many percent of the width the right one of two panes gets.
const SideShare = 38

// Layout is how a screen of a size is divided. All numbers are cells.
type Layout struct {
	Width, Height int
	TooSmall      bool
	Header        int  // lines of the header
	Footer        int  // lines between the message and the keys
	Boxed         bool // panes have borders
	// The panel of the view of locks takes lines below the table or columns beside it,
	// borders included.
	Below, Beside int
	// PanelIfRoom says that the panel has no lines of its own, and gets those that the table leaves free.
	PanelIfRoom bool
}

// NewLayout divides a screen. zoom leaves everything to the main pane.
func NewLayout(w, h int, zoom bool) Layout {
	l := Layout{Width: max(0, w), Height: max(0, h)}
	if w < MinWidth || h < MinHeight {
		l.TooSmall = true
		return l
	}
	l.Boxed = w >= 100 && h >= 24
	switch {
	case zoom:
		l.Header = 1
	case l.Boxed:
		l.Header = 3
	default:
		l.Header = 2
	}
	switch {
	case zoom:
	case l.Short():
		l.PanelIfRoom = true
	case w >= 160 && h >= 40:
		l.Beside = w * SideShare / 100
	case l.Boxed:
		l.Below = min(12, max(9, l.Body()*2/5))
	case h >= 22:
		l.Below = 6
	default:
		l.Below = 4
	}
	return l
}

// Short reports whether the screen is as low as an editor's terminal pane. Tables then take their lines first,
// and a dialog covers the header.
func (l Layout) Short() bool { return l.Height < FullHeight }

// Body is the height between the header and the message line.
func (l Layout) Body() int { return l.Height - l.Header - l.Footer - 2 }

// Inner is the width inside the main pane.
func (l Layout) Inner() int {
	if l.Boxed {
		return l.Width - 4
	}
	return l.Width
}

// Chrome is how many lines of a pane are not content.
func (l Layout) Chrome() int {
	if l.Boxed {
		return 2
	}
	return 1
}

// TooSmall is the screen of a terminal on which nothing else fits.
func (sc *Context) TooSmall(leave text.Safe) []string {
	w, h := sc.Layout.Width, sc.Layout.Height
	now := words.Number(w) + " x " + words.Number(h)
	need := words.Number(MinWidth) + " x " + words.Number(MinHeight)
	msg := []text.Safe{
		"Terminal too small",
		"",
		"current " + now,
		"needed  " + need,
		"",
		leave + " quits; dlock is still running",
	}
	switch {
	case h < 3 || w < 24:
		msg = []text.Safe{"too small: " + now + ", need " + need + ", " + leave + " quits"}
	case h < len(msg):
		msg = []text.Safe{msg[0], msg[2], msg[3]}
	}
	var out []string
	for range max(0, (h-len(msg))/2) {
		out = append(out, draw.NewLine(w).String())
	}
	for _, s := range msg {
		out = append(out, draw.NewLine(w).To(max(0, min(6, (w-28)/2))).Add(sc.Plain, s).String())
	}
	return draw.Fill(out, w, h)
}

// UsualTable is the inner width from which tables and the header use their usual forms.
const UsualTable = 78
