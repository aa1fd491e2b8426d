package tui

import (
	"strings"
	"testing"

	"dlock/inspect"
)

func TestAnUnreachableDefaultServerSuggestsAnAddressAndTheDemo(t *testing.T) {
	for name, c := range map[string]struct {
		isDefault bool
		state     inspect.NodeState
		want      bool
	}{
		"the default is down":          {true, inspect.NodeDown, true},
		"the default needs a password": {true, inspect.NodeDenied, false},
		"a named server is down":       {false, inspect.NodeDown, false},
	} {
		snap := unreached()
		snap.Target.Topology = inspect.Single
		snap.Target.Quorum = 1
		snap.Target.Nodes = snap.Target.Nodes[:1]
		snap.Target.Nodes[0].State = c.state
		s := newScreen(t, 80, 24, plain, Config{DefaultServer: c.isDefault})
		s.load(snap)
		for _, command := range []string{"dlock HOST:PORT", "dlock demo"} {
			if strings.Contains(s.view(), command) != c.want {
				t.Errorf("%s: want %s: %t\n%s", name, command, c.want, s.view())
			}
		}
	}
}
