package releasecmd

import (
	"io"
	"strings"
	"time"

	"dlock/ui/cli/internal/cmdutil"
)

const (
	progressDelay = time.Second            // shorter work shows no progress
	redrawEvery   = 200 * time.Millisecond // on a terminal
	// Elsewhere the pause doubles, so that a watch of an hour does not fill a job's mail or log.
	firstLogPause = 5 * time.Second
	maxLogPause   = 5 * time.Minute
)

// progress shows the state of long work on standard error: as one line that is overwritten on a
// terminal, and as an occasional line elsewhere.
type progress struct {
	out      io.Writer
	now      func() time.Time
	terminal bool
	width    int           // of the terminal, 0 if unknown
	due      time.Time     // of the next update
	logPause time.Duration // before that update, if it is not on a terminal
	line     string        // the last update
	visible  int           // how many columns of the terminal's current line are in use
}

func newProgress(f *cmdutil.Factory) *progress {
	width, terminal := f.Terminal(f.Stderr)
	return &progress{
		out:      f.Stderr,
		now:      f.Now,
		terminal: terminal && f.Env["TERM"] != "dumb",
		width:    width,
		due:      f.Now().Add(progressDelay),
	}
}

// show updates the state, which must be ASCII, if that is due. It also restores a cleared line.
func (p *progress) show(state string) {
	now := p.now()
	due := !now.Before(p.due)
	if due {
		p.line = "dlock: " + state
	}
	switch {
	case !p.terminal && due:
		p.logPause = min(max(firstLogPause, 2*p.logPause), maxLogPause)
		p.due = now.Add(p.logPause)
		p.write(p.line + "\n")
	case p.terminal && due:
		p.due = now.Add(redrawEvery)
		p.draw(p.line)
	case p.terminal && p.visible == 0:
		p.draw(p.line)
	}
}

// clear makes room for other output.
func (p *progress) clear() { p.draw("") }

// draw overwrites the current line, and leaves the cursor at its start.
func (p *progress) draw(line string) {
	if p.width > 0 {
		line = line[:min(len(line), p.width-1)] // a line that wraps cannot be overwritten
	}
	if line != "" || p.visible > 0 {
		p.write("\r" + line + strings.Repeat(" ", max(0, p.visible-len(line))) + "\r")
	}
	p.visible = len(line)
}

func (p *progress) write(s string) {
	_, _ = io.WriteString(p.out, s) // there is nowhere else to report a failure
}
