package output

import (
	"os"

	"golang.org/x/term"

	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/words"
)

// TerminalFunc reports whether a stream is a terminal, and how many columns it has
// (0 when it does not tell).
type TerminalFunc func(stream any) (width int, yes bool)

// Terminal is the [TerminalFunc] of real streams.
func Terminal(stream any) (int, bool) {
	f, ok := stream.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return 0, false
	}
	width, _, _ := term.GetSize(int(f.Fd())) // not positive after an error
	return max(0, width), true
}

// Options decides how output to a stream is drawn.
type Options struct {
	words.Voice
	Width int // columns to stay within, 0 for no limit
	Color bool
}

// Format is how a lock's description is written to the stream.
func (l Options) Format() lockdesc.Format { return lockdesc.Format{ASCII: l.ASCII, Live: l.Live} }
