package cmdutil

import (
	"io"
	"testing"
)

func TestOnlyATerminalGetsASCIIBecauseOfGNUScreen(t *testing.T) {
	for _, isTerminal := range []bool{true, false} {
		f := NewFactory([]string{"STY=1.pts-0.host"}, nil, io.Discard, io.Discard)
		f.Terminal = func(any) (int, bool) { return 80, isTerminal }
		if f.OutputOptions(f.Stdout).ASCII != isTerminal {
			t.Errorf("on a terminal: %v; ASCII: %v", isTerminal, !isTerminal)
		}
	}
}
