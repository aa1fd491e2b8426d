package exportcmd

import (
	"bufio"
	"fmt"
	"io"
	"testing"

	"dlock/ui/cli/internal/cmdutil"
)

func TestABlockedStderrKeepsItsFirstLinesAndBlocksNoWriter(t *testing.T) {
	unread, stderr := io.Pipe()
	f := cmdutil.NewFactory(nil, nil, io.Discard, stderr)
	restore := queueStderr(t.Context(), f)
	for n := range maxQueuedLines {
		f.Warnf("line %d", n)
	}
	if _, err := fmt.Fprintln(f.Stderr, "one too many"); err == nil {
		t.Error("a full queue has accepted a line")
	}

	lines := bufio.NewScanner(unread)
	for n := range maxQueuedLines {
		if !lines.Scan() || lines.Text() != fmt.Sprint("dlock: line ", n) {
			t.Fatalf("line %d is %q", n, lines.Text())
		}
	}
	_ = unread.Close()
	if _, err := fmt.Fprintln(f.Stderr, "to a closed pipe"); err != nil {
		t.Errorf("the queue has no room again: %v", err)
	}
	restore()
	if f.Stderr != stderr {
		t.Error("stderr is still queued")
	}
}
