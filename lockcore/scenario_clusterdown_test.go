package lockcore_test

import (
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// Such a server starts a script and fails its first write, in words that differ by version.
func TestServersKeepAWaiterWhileTheClusterOnlyAllowsReads(t *testing.T) {
	t.Parallel()
	const otherSlot = 0
	set := labtest.StartCluster(t, 1, "--cluster-allow-reads-when-down", "yes")
	server := labtest.Client(t, set.Lab.Nodes()[0])
	d := openOne(t, set.URL)
	if err := server.ClusterDelSlots(background, otherSlot).Err(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the cluster to be down", func() bool {
		return strings.Contains(server.ClusterInfo(background).Val(), "cluster_state:fail")
	})

	before := d.calls(0, "evalsha")
	got := d.queueUp(d.stallProofLocker(lockcore.WithTTL(time.Minute)), "job")
	eventually(t, "the waiter to retry", func() bool { return len(got) > 0 || d.calls(0, "evalsha") > before+5 })
	if err := server.ClusterAddSlots(background, otherSlot).Err(); err != nil {
		t.Fatal(err)
	}
	k := <-got
	if k == nil {
		t.Fatal("the waiter has given up")
	}
	if err := k.Release(background); err != nil {
		t.Error(err)
	}
}
