package lockcore_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
)

// On servers whose memory is full no lock can be taken. Those that are held can be
// renewed and released.
func TestServersThatAreFull(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			t.Parallel()
			d := deployWithTimeout(t, lab.Process, nodes, stallTimeout)
			l := d.locker(lockcore.WithTTL(time.Hour), lockcore.WithNodeTimeout(stallTimeout), lockcore.WithWatchdog(false))
			k := d.acquire(l, "job")
			eventually(t, "the lock everywhere", func() bool { return d.count(k.Key(), k.Token().String()) == nodes })
			for i := range nodes {
				d.do([]int{i}, "CONFIG", "SET", "maxmemory", "1")
			}
			if _, err := l.TryAcquire(background, "other"); err == nil || !strings.Contains(err.Error(), "OOM") {
				t.Errorf("taken on full servers: %v", err)
			}
			if err := k.Extend(background); err != nil {
				t.Errorf("not renewed: %v", err)
			}
			if err := k.Release(background); err != nil {
				t.Errorf("not released: %v", err)
			}
			eventually(t, "no lock on any node", func() bool { return allEqual(d.stored(k.Key()), "") })
		})
	}
}
