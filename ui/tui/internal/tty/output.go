// Package tty handles the terminal beside bubbletea: it sends only the cells that changed, takes
// part in job control, detects that the terminal was closed, and restores it after a crash.
package tty

import (
	"io"
	"regexp"
	"strings"
	"sync"

	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/term"

	"dlock/ui/internal/draw"
)

// NewWriter lets whole writes of several goroutines follow one another on the
// same terminal. A terminal stays recognisable as one.
func NewWriter(w io.Writer) io.Writer {
	if f, ok := w.(term.File); ok {
		return &terminal{File: f}
	}
	return &serialWriter{w: w}
}

type terminal struct {
	term.File
	mu    sync.Mutex
	shown shownLines
}

func (t *terminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := io.WriteString(t.File, t.shown.rewrite(string(p))); err != nil {
		t.shown = nil
		return 0, err
	}
	return len(p), nil
}

// shownLines are the lines that a terminal shows, as far as they are known.
type shownLines []string

// frameShape is a frame as bubbletea writes one: the cursor goes home, a carriage return says that everything
// is redrawn, lines that stay as they are come empty, and the cursor goes to the last line.
var frameShape = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)^\x1b\[H(\r?)(.*)(\x1b\[\d+;H)$`)
})

// rewrite is what to send in place of a write of bubbletea, which sends a whole line for one digit
// that has changed. What is no frame passes as it is.
func (shown *shownLines) rewrite(s string) string {
	frame := frameShape().FindStringSubmatch(s)
	if frame == nil {
		*shown = nil
		if s == ansi.ResetModeAltScreenSaveCursor {
			// After a resize tmux wraps what is left on this screen into that of the shell.
			return ansi.CursorHomePosition + ansi.EraseEntireScreen + s
		}
		return s
	}
	lines := strings.Split(frame[2], "\n")
	if frame[1] != "" || len(lines) != len(*shown) {
		*shown = make(shownLines, len(lines))
	}
	var out strings.Builder
	for row, line := range lines {
		line = strings.TrimSuffix(line, "\r")
		if line != "" {
			out.WriteString(draw.Changes(row, (*shown)[row], line))
			(*shown)[row] = line
			if row < len(lines)-1 {
				out.WriteByte('\n') // for programs that read a terminal line by line
			}
		}
	}
	return out.String() + frame[3]
}

type serialWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (s *serialWriter) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.w.Write(p)
}
