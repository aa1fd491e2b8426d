package e2e

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

func TestWatchWarnsOfARecordingWithoutLocks(t *testing.T) {
	empty := clitest.Snapshot(1, nil)
	held := clitest.QueuedAt(0, "batch", 0)
	for name, c := range map[string]struct {
		first, second  inspect.Snapshot
		atStart, atEnd int
	}{
		"no lock":      {empty, empty, 1, 1},
		"a later lock": {empty, held, 1, 0},
		"an early one": {held, empty, 0, 0},
	} {
		file := filepath.Join(t.TempDir(), "r")
		fake := harness.Emitting(c.first, clitest.Later(c.second, time.Second))
		e := harness.Invocation{Args: []string{"watch", "--for", "50ms", "--record", file}, Fake: fake}.Run(t)
		harness.WantCode(t, e, exit.OK)
		atStart := strings.Count(e.Err, "no lock has been recorded so far under "+text.Shell("lock:*")+" or a name like a lock's; give a GLOB")
		atEnd := strings.Count(e.Err, "no lock was recorded")
		// The recorder may skip a snapshot that another follows at once.
		whole := harness.RecordRuns(t, []inspect.Snapshot{c.first, clitest.Later(c.second, time.Second)})
		inReport := strings.Count(harness.ExportReport(t, whole, "", exit.OK), "No lock was recorded")
		if atStart != c.atStart || atEnd != c.atEnd {
			t.Errorf("%s: %s", name, e.Err)
		}
		if inReport != c.atEnd {
			t.Errorf("%s: the report says %d times that it has no lock", name, inReport)
		}
	}
}
