package releasecmd

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

// The line above the question is not broken in the middle of a word.
func TestPromptSumsUpWithinTheTerminal(t *testing.T) {
	l := clitest.Lock("lock:billing:invoice:run:eu-west:2026", inspect.Expiry{Never: true}, "worker-7f9c-production-a:4711", "worker-7f9c-production-a:4711")
	l.Flags = []inspect.Flag{inspect.NoExpiry, inspect.Stuck}
	for _, width := range []int{80, 100, 200} {
		summary := lockSummary(output.Options{Width: width}, &inspect.Snapshot{At: clitest.Now}, &l, provenAge(&l, clitest.Now))
		for line := range strings.Lines(string(summary)) {
			if w := text.Width(text.Clean(strings.TrimSpace(line))); w > width {
				t.Errorf("%d cells where there are %d: %s", w, width, line)
			}
		}
	}
}
