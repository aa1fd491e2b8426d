package zookeeper

import (
	"slices"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
)

func TestMembersAreCounted(t *testing.T) {
	t.Parallel()
	cluster := labtest.Start(t, lab.Config{Kind: lab.ZooKeeper, Nodes: 3})
	n := cluster.Nodes()
	up := func(i int, is bool) inspect.Peer { return inspect.Peer{Addr: n[i].Addr(), Up: inspect.Known(is)} }
	await := func(what, url string, want ...inspect.Peer) {
		in := open(t, url, access.Options{})
		labtest.Eventually(t, what, func() bool {
			s, err := in.Look(t.Context())
			return err == nil && slices.Equal(s.Target.Nodes[0].Peers, want)
		})
	}
	await("two members that are not in the URL", n[0].URL(), up(0, true), inspect.Peer{}, inspect.Peer{})
	must(t, n[2].Kill())
	await("a member that is down", cluster.URL(), up(0, true), up(1, true), up(2, false))
}
