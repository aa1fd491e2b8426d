package cli

import (
	"strings"
	"testing"

	"dlock/inspect"
)

func TestUnreadKeysAreTold(t *testing.T) {
	for _, command := range []string{"ls", "ls -o keys", "doctor", "release --owner nobody --dry-run"} {
		s := inspect.Snapshot{
			Complete: true, Scan: inspect.Progress{Match: []string{"*"}, Unread: 40},
			Target: inspect.Target{Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", State: inspect.NodeUp}}},
		}
		e := invocation{args: strings.Fields(command), fake: &fakeInspector{snapshot: s}}.run(t)
		if !strings.Contains(e.out+e.err, "skipped 40 likely non-lock keys") {
			t.Errorf("%s: %s%s", command, e.out, e.err)
		}
	}
}
