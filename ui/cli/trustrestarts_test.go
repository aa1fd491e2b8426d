package cli

import (
	"os"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/exit"
)

// One node is down, and a second restarts with its data.
func TestTrustRestartsKeepsLocksAvailable(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 3, "--appendonly", "yes", "--appendfsync", "always")
	want := func(code int, args ...string) string {
		t.Helper()
		e := s.run(args...)
		if e.code != code {
			t.Fatalf("%q exits %d, want %d: %s", args, e.code, code, e.err)
		}
		return strings.TrimSpace(e.out)
	}
	want(exit.OK, "acquire", "held", "--ttl", "1h")
	if err := s.lab.Nodes()[2].Kill(); err != nil {
		t.Fatal(err)
	}
	if err := s.lab.Nodes()[0].Restart(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	token := want(exit.OK, "acquire", "job", "--trust-restarts")
	want(exit.OK, "extend", "job", "--token", token, "--trust-restarts")
	want(exit.OK, "unlock", "job", "--token", token, "--trust-restarts")
	want(exit.NotAcquired, "run", "held", "--trust-restarts", "--", os.Args[0])
	want(exit.OK, "acquire", "job") // the restart was trusted for all clients

	if err := s.lab.Nodes()[0].Restart(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	want(exit.NoQuorum, "acquire", "other")
}
