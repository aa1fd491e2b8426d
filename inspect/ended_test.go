package inspect

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func TestServersCountNoMissesForEndedLocks(t *testing.T) {
	t.Parallel()
	const locks, polls = 5, 8
	for _, memory := range []bool{true, false} {
		t.Run(fmt.Sprint("MEMORY ", memory), func(t *testing.T) {
			t.Parallel()
			f := newField(t, lab.Process, 1, Config{Interval: MinInterval, Tombstone: time.Hour})
			if !memory {
				permit(t, f.clients[0], "default", "-memory")
			}
			misses := func() int {
				n, err := strconv.Atoi(f.clients[0].InfoMap(t.Context(), "stats").Item("Stats", "keyspace_misses"))
				if err != nil {
					t.Fatal(err)
				}
				return n
			}
			f.fill(locks)
			w := f.watch()
			w.untilLock("held", "lock:0", func(l Lock) bool { return l.State == Held })
			w.betweenPolls(func() {
				for n := range locks {
					f.del(fmt.Sprint("lock:", n), 1)
				}
			})
			w.untilLock("released", "lock:0", func(l Lock) bool { return l.State == Expired })
			var before int
			w.betweenPolls(func() { before = misses() })
			for range polls - 1 {
				w.until("a poll", func(Snapshot) bool { return true })
			}
			w.betweenPolls(func() {
				most := map[bool]int{false: locks * polls}[memory]
				if got := misses() - before; got > most {
					t.Errorf("%d misses, want at most %d", got, most)
				}
				f.set("lock:0", labtest.Token(1), time.Hour, 1)
			})
			if l := lock(t, w.until("the next poll", func(Snapshot) bool { return true }), "lock:0"); l.State != Held {
				t.Errorf("acquired again, it is %s", l.State)
			}
		})
	}
}
