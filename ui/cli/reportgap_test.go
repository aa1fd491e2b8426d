package cli

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
)

func TestReportSaysWhoGotTheLockInAGap(t *testing.T) {
	type run = []inspect.Snapshot
	before := run{queuedAt(0, "batch", 0), queuedAt(3, "batch", 0, "web-1", "web-2")}
	granted, inferred := queuedAt(20, "web-1", 10, "web-2"), queuedAt(20, "web-1", 15)
	granted.Locks[0].HeldSince = atSecond(10).Add(20 * time.Millisecond)
	inferred.Locks[0].HeldIsMinimum = true
	for name, c := range map[string]struct {
		after        inspect.Snapshot
		audit, lacks string
		has          []string
	}{
		"force-released": {granted, auditedAt(10, "batch", "released"), "*unknown*",
			[]string{"| web-1 | 05:06:07 | 10.0s | acquired the lock at 05:06:17 (in a gap", "force-released at 05:06:17. The next holder seen was web-1"}},
		"time of the grant not stored": {inferred, "", "web-1 (≥",
			[]string{
				"| ≤ 15.0s | acquired the lock during a gap, at 05:06:22 or earlier", "before a gap. The next holder seen was web-1", "| 12.0s | *unknown*",
			}},
		"taken by a client that had not waited": {queuedAt(20, "cron", 10), "", "acquired the lock", []string{"The next holder seen was cron"}},
	} {
		got := exportReport(t, recordRuns(t, before, run{c.after}), c.audit, exit.OK)
		for _, want := range c.has {
			if !strings.Contains(got, want) || strings.Contains(got, c.lacks) {
				t.Errorf("%s: want %q and no %q:\n%s", name, want, c.lacks, got)
			}
		}
	}
}
