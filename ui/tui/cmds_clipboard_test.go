package tui

import (
	"context"
	"strings"
	"testing"
)

func TestCopyUsesBothTheTerminalAndTheSystemsProgram(t *testing.T) {
	for works, want := range map[bool]string{true: "copied it", false: "copied it (if the terminal allows clipboard access)"} {
		var terminal strings.Builder
		var offered string
		w := &backend{out: &terminal, clipboard: func(_ context.Context, text string) bool {
			offered = text
			return works
		}}
		said := w.copied("lock:a", "it").(noticedMsg).notice.text
		if offered != "lock:a" || string(said) != want || terminal.String() != "\x1b]52;c;bG9jazph\a" {
			t.Errorf("the program works: %t; it got %q, the terminal %q, and the user %q", works, offered, terminal.String(), said)
		}
	}
}
