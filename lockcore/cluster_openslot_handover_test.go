package lockcore_test

import (
	"sync"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// pausableClock stops each goroutine that reads it, as in a process that is paused.
type pausableClock struct {
	mu      sync.Mutex
	skipped time.Duration
}

func (c *pausableClock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Add(c.skipped)
}

// pause runs meanwhile, which seems to take that long.
func (c *pausableClock) pause(d time.Duration, meanwhile func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	meanwhile()
	c.skipped += d
}

// A paused waiter is handed the lock. It wakes after that grant has expired, and finds the slot open.
func TestAnOpenSlotRevivesNoExpiredHandover(t *testing.T) {
	t.Parallel()
	set := labtest.StartCluster(t, 3)
	slot := node.Slot("lock:job")
	shard := slot * 3 / node.SlotCount
	server := labtest.Client(t, set.Lab.Nodes()[shard])

	check := func(url string, mutation lockcore.Option) {
		d := openOneWithTimeout(t, url, stallTimeout)
		l := d.stallProofLocker(lockcore.WithDurable())
		k := d.acquire(l, "job")
		var clock pausableClock
		w := d.startWaiter(lockcore.WithDurable(), lockcore.WithNow(clock.now), mutation)
		w.isGrantedWithin(2)
		clock.pause(stallProofTTL, func() {
			if err := k.Release(background); err != nil {
				t.Fatal(err)
			}
			d.do([]int{0}, "DEL", k.Key())
			d.acquire(l, "job")
			set.OpenSlot(t, slot, shard, (shard+1)%3)
		})

		overlaps := w.isGrantedWithin(4)
		if overlaps != (mutation != nil) {
			t.Errorf("%s, mutated: %v, two holders: %v", url, mutation != nil, overlaps)
		}
		_ = w.locker.Close()
		set.CloseSlot(t, slot, shard)
		server.FlushAll(t.Context())
	}

	check(set.URL, nil)
	for _, mutation := range lockcore.Variants(t, "uncounted refusal") {
		check(set.Lab.Nodes()[shard].URL(), mutation) // here a handover is a vote
	}
}
