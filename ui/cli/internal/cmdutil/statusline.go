package cmdutil

import (
	"fmt"

	"dlock/ui/internal/text"
)

// StatusLine is one line of progress on standard error, if that is a terminal.
type StatusLine struct {
	f     *Factory
	width int // 0 for no terminal
	shown bool
}

// NewStatusLine returns a line that is not shown yet.
func (f *Factory) NewStatusLine() *StatusLine {
	width, _ := f.Terminal(f.Stderr)
	return &StatusLine{f: f, width: width}
}

// Visible reports whether there is a terminal to show the line on.
func (s *StatusLine) Visible() bool { return s.width > 1 }

// Show replaces the line.
func (s *StatusLine) Show(line string) {
	if s.Visible() {
		// Padding instead of an erase sequence works on any terminal.
		_, _ = fmt.Fprintf(s.f.Stderr, "\r%s\r", text.Fit(text.Clean(line), s.width-1))
		s.shown = line != ""
	}
}

// Clear removes the line.
func (s *StatusLine) Clear() {
	if s.shown {
		s.Show("")
	}
}
