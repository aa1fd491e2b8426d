package lockcore_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// A lock is taken, waited for, renewed, kept through a fail-over, and released to who
// waits. The gate runs this with Redis and Valkey of several versions.
func TestServers(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(t *testing.T) (d *deployment, failOver func(key string)){
		"one node": func(t *testing.T) (*deployment, func(string)) {
			d := deploy(t, lab.Process, 1)
			return d, func(string) { d.restart(false, 0) }
		},
		"five nodes": func(t *testing.T) (*deployment, func(string)) {
			d := deploy(t, lab.Process, 5)
			return d, func(string) { d.kill(1, 3) }
		},
		"sentinel": func(t *testing.T) (*deployment, func(string)) {
			set := labtest.StartSentinel(t)
			return openOne(t, set.URL), func(string) {
				set.KillMaster(t)
				takesOver(t, set.Lab.Nodes()[1])
			}
		},
		"cluster": func(t *testing.T) (*deployment, func(string)) {
			set := labtest.StartReplicatedCluster(t, 3)
			return openOne(t, set.URL), func(key string) {
				shard := node.Slot(key) * 3 / node.SlotCount
				set.KillPrimary(t, set.Lab.Nodes()[shard])
				takesOver(t, set.Lab.Nodes()[3+shard])
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, failOver := start(t)
			behindOneURL := d.lab == nil
			opts := []lockcore.Option{lockcore.WithTTL(10 * time.Second)}
			if behindOneURL {
				opts = append(opts, lockcore.WithReplicas(1, time.Second))
			}
			k := d.acquire(d.locker(opts...), "job")
			if n, _ := k.Replicas(); behindOneURL && n != 1 {
				t.Errorf("%d replicas have the lock", n)
			}
			other := d.locker(lockcore.WithOwner("other:1"))
			if _, err := other.TryAcquire(background, "job"); !errors.Is(err, lockcore.ErrNotAcquired) {
				t.Errorf("taken twice: %v", err)
			}
			next := d.queueUp(other, "job")
			eventually(t, "the waiter to be queued everywhere", d.waitingEverywhere(k.Key(), 1))
			if err := k.Extend(background); err != nil {
				t.Errorf("not renewed: %v", err)
			}

			failOver(k.Key())
			before := k.Renewals()
			eventually(t, "the holder to renew its lock after the fail-over", func() bool {
				return k.Renewals() > before || k.Err() != nil
			})
			if !k.Valid() {
				t.Fatalf("the holder lost its lock in the fail-over: %v", k.Err())
			}
			select {
			case got := <-next:
				t.Fatalf("granted twice: %v", got)
			default:
			}

			if err := k.Release(background); err != nil {
				t.Errorf("not released: %v", err)
			}
			got := <-next
			if got == nil {
				return
			}
			if got.Fence() <= k.Fence() {
				t.Errorf("fence %d after %d", got.Fence(), k.Fence())
			}
			if err := got.Release(background); err != nil {
				t.Errorf("not released: %v", err)
			}
		})
	}
}

// takesOver waits until a replica has become the master.
func takesOver(t *testing.T, n *lab.Node) {
	t.Helper()
	c := labtest.Client(t, n)
	eventually(t, "the replica to take over", func() bool {
		return strings.Contains(c.Info(t.Context(), "replication").Val(), "role:master")
	})
}
