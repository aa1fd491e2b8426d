package demo

import (
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func TestAWaiterFindsALockThatNobodyWillRelease(t *testing.T) {
	t.Parallel()
	client := labtest.Client(t, labtest.Start(t, lab.Config{Nodes: 1}).Nodes()[0])
	for name, c := range map[string]struct {
		holder string
		steps  int // of the holder
		ttl    time.Duration
		stuck  uint64
	}{
		"between SETNX and EXPIRE":       {"other", 1, 0, 0},
		"EXPIRE and DEL were lost":       {"other", 2, 0, 1},
		"only DEL was lost":              {"other", 2, time.Hour, 0},
		"its own SETNX had no reply":     {"waiter", 2, 0, 1},
		"in a later attempt, before DEL": {"other", 3, 0, 0},
	} {
		if err := client.Set(t.Context(), "key", c.holder, c.ttl).Err(); err != nil {
			t.Fatal(err)
		}
		r := &round{tally: new(tally), sales: make([]atomic.Pointer[sale], 1)}
		s := &sale{round: r}
		r.sales[0].Store(s)
		for range c.steps {
			r.orphans.step(claim{c.holder, "item"})
		}
		w := &worker{name: "waiter", round: r, purchase: &purchase{sale: s}}
		for range 2 {
			w.describeHolder(t.Context(), client, "key", claim{c.holder, "item"})
		}
		if word, _ := r.tally.Sale.Verdict(); r.tally.Stuck != c.stuck || (word == "STUCK") != (c.stuck > 0) {
			t.Errorf("%s: %d stuck locks, verdict %s", name, r.tally.Stuck, word)
		}
	}
}
