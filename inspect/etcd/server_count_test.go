package etcd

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
	cluster, r := labtest.Start(t, lab.Config{Kind: lab.Etcd, Nodes: 3}), &rig{T: t}
	n := cluster.Nodes()
	up := func(i int, is bool) inspect.Peer { return inspect.Peer{Addr: n[i].Addr(), Up: inspect.Known(is)} }
	await := func(what, url string, want ...inspect.Peer) {
		in := r.open(url, access.Options{})
		labtest.Eventually(t, what, func() bool {
			s, err := in.Look(t.Context())
			return err == nil && slices.Equal(s.Target.Nodes[0].Peers, want)
		})
	}
	await("three members that are up", cluster.URL(), up(0, true), up(1, true), up(2, true))
	r.must(n[2].Kill())
	await("a member that is down", cluster.URL(), up(0, true), up(1, true), up(2, false))
	await("two members that are not in the URL", n[0].URL(), up(0, true), inspect.Peer{}, inspect.Peer{})
}
