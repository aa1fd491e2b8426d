package words

import (
	"testing"

	"dlock/inspect"
)

func TestOnlyATokenWithoutAQuorumIsLeftBehind(t *testing.T) {
	for _, c := range []struct {
		votes       []string
		unreachable int
		want        bool
	}{{[]string{"n3", "n4"}, 0, true}, {[]string{"n3", "n4"}, 1, false}, {[]string{"n3", "n4", "n5"}, 0, false}} {
		var r Release
		r.Before.Votes, r.Before.Owners = inspect.Votes{Need: 3, Of: 5, Unreachable: c.unreachable}, []inspect.Owner{{Token: "next", Votes: c.votes}}
		for _, node := range c.votes {
			r.Before.Copies = append(r.Before.Copies, inspect.Copy{Node: node, Token: "next", HasToken: true})
			r.Nodes = append(r.Nodes, inspect.NodeOutcome{Node: node, Outcome: inspect.OutChanged})
		}
		if (r.leftBehind() != "") != c.want {
			t.Errorf("%+v: %q", c, r.leftBehind())
		}
	}
}
