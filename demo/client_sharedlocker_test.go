package demo_test

import (
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// A locker writes its owner into each token, so the nodes show whose locker acquired a lock.
func TestWorkersShareOneLocker(t *testing.T) {
	t.Parallel()
	for _, mode := range []demo.Mode{demo.Single, demo.Redlock} {
		d := run(t, demo.Config{Mode: mode, Kind: lab.Embedded, Nodes: 3, Workers: 3, Resources: 1, TTL: time.Minute, SharedLocker: true})
		labtest.Eventually(t, "a lock of the shared locker", func() bool {
			for _, hold := range d.Look(t.Context()).Holds {
				if hold.Holder == "demo" {
					return true
				}
			}
			return false
		})
		if got := finish(t, d); got.Violations != 0 {
			t.Errorf("%s: %d violations of mutual exclusion", mode, got.Violations)
		}
	}
}
