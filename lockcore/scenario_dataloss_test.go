package lockcore_test

import (
	"errors"
	"fmt"
	"testing"

	"dlock/demo/lab"
	"dlock/lockcore"
)

// All nodes lose their data at once. The package comment and Lock.Valid state what
// that means, and for whom.
func TestAllNodesAreEmptied(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			d := deployWithTimeout(t, lab.Embedded, nodes, stallTimeout)
			opts := []lockcore.Option{lockcore.WithWatchdog(false)}
			acquireOnAll := func(l *lockcore.Locker, resource string) *lockcore.Lock {
				k := d.acquire(l, resource)
				eventually(t, "the lock is on all nodes", func() bool { return d.count(k.Key(), k.Token().String()) == nodes })
				return k
			}
			// The first client may write markers late, so it is the one that is closed below.
			before := d.stallProofLocker(opts...)
			acquireOnAll(before, "mine")
			old := acquireOnAll(d.stallProofLocker(opts...), "job")
			var all []int
			for i := range d.nodes {
				all = append(all, i)
			}
			d.do(all, "FLUSHALL")

			// Who has used several nodes before knows that they have forgotten.
			_, err := before.TryAcquire(background, "other")
			var quarantine *lockcore.QuarantineError
			if waits := errors.As(err, &quarantine); waits != (nodes > 1) {
				t.Errorf("a client from before: %v", err)
			}
			if err := before.Close(); err != nil {
				t.Fatal(err)
			}
			d.do(all, "FLUSHALL") // what that client has left there

			// To who has just been started they are a new deployment.
			next, err := d.stallProofLocker(opts...).TryAcquire(background, "job")
			if err != nil {
				t.Fatalf("a client from after: %v", err)
			}
			if !old.Valid() || !next.Valid() || next.Fence() <= old.Fence() {
				t.Errorf("valid %v and %v, fences %d and %d", old.Valid(), next.Valid(), old.Fence(), next.Fence())
			}
			// The next renewal tells the old holder.
			if err := old.Extend(background); !errors.Is(err, lockcore.ErrLost) || old.Valid() {
				t.Errorf("the old holder is renewed: %v", err)
			}
		})
	}
}
