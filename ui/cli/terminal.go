package cli

import (
	"context"
	"io"
	"os"

	"golang.org/x/term"

	"dlock/ui/words"
)

// terminal reports whether a stream is a terminal, and how many columns it has
// (0 when it does not tell).
type terminal func(stream any) (width int, yes bool)

func realTerminal(stream any) (int, bool) {
	f, ok := stream.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return 0, false
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0, true
	}
	return width, true
}

// look decides how output to a stream is drawn.
type look struct {
	words.Voice
	width  int // columns to stay within, 0 for no limit
	colour bool
}

func (p *program) look(stream io.Writer) look {
	width, isTerminal := p.terminal(stream)
	l := look{Voice: words.Voice{ASCII: p.settings.ASCII || p.env.PlainCharset()}}
	if isTerminal {
		l.width = width
	}
	switch p.settings.Color {
	case "always":
		l.colour = true
	case "auto":
		noColor := p.env["NO_COLOR"]
		l.colour = isTerminal && noColor == "" && p.env["CLICOLOR"] != "0" && p.env["TERM"] != "dumb"
	}
	return l
}

// await returns what read does, or the error of ctx as soon as it ends. Then the
// goroutine that reads stays behind, which is for the end of the program only.
func await[T any](ctx context.Context, read func() (T, error)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	got := make(chan answer, 1)
	go func() {
		value, err := read()
		got <- answer{value, err}
	}()
	select {
	case a := <-got:
		return a.value, a.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}
