package cli

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/creack/pty"

	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/ptytest"
	"dlock/ui/internal/text"
)

// A real terminal is recognised, with its width and its colours.
func TestRealTerminal(t *testing.T) {
	ptm, tty, err := pty.Open()
	if errors.Is(err, pty.ErrUnsupported) {
		t.Skip("there are no pseudo terminals here")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer ptm.Close()
	if err := pty.Setsize(ptm, &pty.Winsize{Rows: 24, Cols: 57}); err != nil {
		t.Fatal(err)
	}
	shown := make(chan string)
	go func() {
		var b bytes.Buffer
		if _, err := io.Copy(&b, ptytest.Output(ptm)); err != nil {
			t.Error(err)
		}
		shown <- b.String()
	}()
	var errs bytes.Buffer
	p := newProgram([]string{"TERM=xterm"}, tty, tty, &errs)
	p.Connect = func(*cmdutil.Factory, bool) (*cmdutil.Connection, error) {
		return &cmdutil.Connection{Inspector: &harness.FakeInspector{Snapshot: harness.EveryKind()}, Close: func() {}}, nil
	}
	if code := p.main(t.Context(), []string{"ls"}); code != exit.Incomplete {
		t.Errorf("exit code %d: %s", code, errs.String())
	}
	tty.Close()
	out := <-shown
	if !strings.Contains(out, "\x1b[") {
		t.Error("no colour")
	}
	widest := 0
	for line := range strings.Lines(strings.ReplaceAll(out, "\r\n", "\n")) {
		widest = max(widest, text.Width(text.Safe(strings.TrimSuffix(clitest.StripColor(line), "\n"))))
	}
	if widest > 57 || widest < 50 {
		t.Errorf("the widest line has %d cells on a terminal of 57", widest)
	}
}
