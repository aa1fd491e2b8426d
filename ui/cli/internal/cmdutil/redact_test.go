package cmdutil

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/internal/settings"
)

// Redacting makes a copy: snapshots are shared with their other receivers.
func TestRedactingLeavesTheSnapshotAlone(t *testing.T) {
	s := clitest.Snapshot(2, []inspect.Lock{clitest.Lock("lock:a", clitest.ExpiresIn(1e9), "t", "!")}, 1)
	s.Target.Nodes[1].Error = "AUTH hunter22 refused"
	s.Locks[0].Copies[1].Error = "AUTH hunter22 refused"
	s.Locks[0].Findings = []inspect.Finding{{Text: "hunter22"}}
	s.Events = []inspect.Event{{Text: "hunter22"}}
	clean := redactor{settings.Access{Password: "hunter22"}.Secrets()}.snapshot(s)
	for _, got := range []string{clean.Target.Nodes[1].Error, clean.Locks[0].Copies[1].Error, clean.Locks[0].Findings[0].Text, clean.Events[0].Text} {
		if strings.Contains(got, "hunter22") || !strings.Contains(got, "[hidden]") {
			t.Errorf("%q", got)
		}
	}
	for _, was := range []string{s.Target.Nodes[1].Error, s.Locks[0].Copies[1].Error, s.Locks[0].Findings[0].Text, s.Events[0].Text} {
		if !strings.Contains(was, "hunter22") {
			t.Errorf("the original was changed: %q", was)
		}
	}
	if untouched := (redactor{settings.Access{Password: "other"}.Secrets()}).snapshot(s); &untouched.Locks[0] != &s.Locks[0] {
		t.Error("a snapshot without a secret was copied")
	}
}
