//go:build unix

package settings

import (
	"context"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func TestConnectingToLookDoesNotWaitForAHungShard(t *testing.T) {
	t.Parallel()
	cluster := labtest.StartCluster(t, 3)
	n, err := node.Open(cluster.URL, node.Options{Timeout: time.Hour, DialTimeout: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close() }()
	hung := cluster.Lab.Nodes()[2]
	if err := hung.Pause(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = hung.Resume() }()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, timedOut := connectMost(ctx, []*node.Node{n}, ToLook); !timedOut || ctx.Err() != nil {
		t.Errorf("timed out: %t, %v", timedOut, ctx.Err())
	}
}
