package exportcmd

import (
	"io"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
)

// snapshotOfNodes has a node for each letter: up, pending, down or rejecting the login.
func snapshotOfNodes(letters string) inspect.Snapshot {
	s := clitest.Snapshot(len(letters), nil)
	for i, letter := range letters {
		n := &s.Target.Nodes[i]
		switch letter {
		case 'p':
			n.State = inspect.NodePending
		case 'd':
			n.State = inspect.NodeDown
			n.Error = "connection refused"
		case 'r':
			n.State = inspect.NodeDenied
			n.Error = "wrong password"
		}
	}
	return s
}

func TestAnOutageIsLoggedWhenItBeginsAndEnds(t *testing.T) {
	for polls, want := range map[string][]string{
		"p u u":           nil,
		"ppp ddp ddu uuu": nil,
		"p r r r":         {"wrong password"},
		"u d p d r u u d": {"connection refused", "read again", "connection refused"},
		"ddd upp":         {"no node reachable", "read again"},
	} {
		var stderr strings.Builder
		outages := outageLog{deployment: cmdutil.NewFactory(nil, nil, io.Discard, &stderr)}
		for letters := range strings.FieldsSeq(polls) {
			outages.observe(snapshotOfNodes(letters))
		}

		lines := strings.Split(stderr.String(), "\n")
		if len(lines)-1 != len(want) {
			t.Fatalf("%s: logged %q, want %q", polls, lines, want)
		}
		for i, phrase := range want {
			if !strings.Contains(lines[i], phrase) {
				t.Errorf("%s: %q lacks %q", polls, lines[i], phrase)
			}
		}
	}
}
