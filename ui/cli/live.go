package cli

import (
	"context"
	"runtime"
	"strings"

	"dlock/ui/document"
	"dlock/ui/tui"
)

// tuiRunner is tui.Run.
type tuiRunner func(ctx context.Context, c tui.Config, s tui.Source) error

// live runs the live view over an inspector, whose watching is recorded if that
// was asked for. If recording fails, the screen says so, and the last line after
// it.
func (p *program) live(ctx context.Context, c tui.Config, in inspector, o recordOptions, audit *auditor) error {
	notices := make(chan string, 1)
	var failed string
	in, done, err := p.tape(in, o, func(sentence string) {
		failed = sentence
		notices <- sentence
	})
	if err != nil {
		return err
	}
	c.Notices = notices
	err = done(p.runTUI(ctx, c, &audited{in, audit})) // from here on failed is ours
	if failed != "" {
		p.say("%s", failed)
	}
	return err
}

// screen is what every live view has in common.
func (p *program) screen() tui.Config {
	c := tui.Config{
		ASCII:    p.look(p.stdout).ASCII,
		Theme:    p.settings.Theme,
		Mouse:    p.settings.Mouse,
		Operator: p.identity().name,
		JSON:     document.WriteSnapshot,
		Input:    p.stdin,
		Output:   p.stdout,
	}
	if i := strings.LastIndexByte(c.Operator, '@'); i >= 0 {
		c.Host = c.Operator[i+1:]
	}
	if p.settings.Color == "never" {
		c.Theme = "mono"
	}
	if p.traces != nil {
		c.Debug = p.traces
	}
	return c
}

// needTerminal refuses to start a live view that nobody could see.
func (p *program) needTerminal(instead string) error {
	if _, ok := p.terminal(p.stdout); !ok {
		return usage("stdout is not a terminal; %s", instead)
	}
	if _, ok := p.terminal(p.stdin); !ok {
		return usage("stdin is not a terminal; %s", instead)
	}
	return p.needCursor()
}

// needCursor refuses to start a live view on a terminal that, as TERM tells it,
// cannot move its cursor. Windows sets no TERM and needs none.
func (p *program) needCursor() error {
	name := p.env["TERM"]
	switch {
	case name == "dumb":
		return usage("TERM=dumb says that this terminal cannot show a live view; use dlock ls for a list")
	case name == "" && runtime.GOOS != "windows":
		return usage("TERM is not set, so nothing is known about this terminal; use dlock ls for a list, or set TERM")
	}
	return nil
}
