package node_test

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func TestOnlyTheSeedsOfOneClusterAreJoined(t *testing.T) {
	t.Parallel()
	seeds := labtest.StartCluster(t, 2).Lab.URLs()
	other := labtest.StartCluster(t, 1).Lab.URLs()[0]
	plain := labtest.Start(t, lab.Config{Nodes: 2, Kind: lab.Process}).URLs()
	down := "redis://" + labtest.FreeAddr(t)
	for _, c := range []struct {
		name   string
		urls   []string
		joined bool
	}{
		{"announced addresses", seeds, true},
		{"another name of a host", []string{seeds[0], strings.Replace(seeds[1], "127.0.0.1", "localhost", 1)}, true},
		{"a seed that is gone", []string{down, seeds[0], seeds[1]}, true},
		{"one reply about an unknown node", []string{seeds[0], down}, false},
		{"two clusters", []string{seeds[0], seeds[1], other}, false},
		{"a cluster and a server", []string{seeds[0], seeds[1], plain[0]}, false},
		{"a Redlock", plain, false},
	} {
		whole := node.CommonCluster(t.Context(), openPatiently(t, node.Options{ReadOnly: true}, c.urls...))
		if (whole != nil) != c.joined {
			t.Errorf("%s: joined: %t", c.name, whole != nil)
		}
		if whole == nil {
			continue
		}
		if primaries, err := whole.Primaries(t.Context()); len(primaries) != len(seeds) {
			t.Errorf("%s: %v, %v", c.name, primaries, err)
		}
		_ = whole.Close()
	}
}
