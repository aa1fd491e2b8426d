package redis

import (
	"fmt"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

func TestKeysThatNeedNoReadCostNoRoundTrips(t *testing.T) {
	t.Parallel()
	srv, _, _ := startServer(t, lab.Config{Kind: lab.Process}, 0)
	now := srv.Now()
	unchanged := &unchangedKeys{
		server:      srv,
		scan:        &scanState{coverage: coverage{prefixes: []string{"lock:"}, since: now, drained: now}},
		lastDrained: now,
	}
	held := evidence.Sample{Presence: evidence.Present, Reading: text("token"), Life: time.Hour, Asked: when(now)}

	for _, c := range []struct{ keys, readOneIn, trips int }{
		{keys: maxDetailedKeys, readOneIn: 100, trips: 1},
		{keys: maxDetailedKeys, readOneIn: 3, trips: 2},
		{keys: maxDetailedKeys, readOneIn: 1, trips: 4},
		{keys: 2 * maxDetailedKeys, readOneIn: 100, trips: 2},
	} {
		about := make([]store.Question, c.keys)
		for n := range about {
			about[n] = store.Question{Key: fmt.Sprint("lock:", n), Known: true, Before: held, Settled: n%c.readOneIn != 0}
		}
		var spent cost
		if err := srv.sample(t.Context(), &spent, about, sampleOptions{unchanged: unchanged}); err != nil {
			t.Fatal(err)
		}
		if spent.trips != c.trips {
			t.Errorf("%+v: %d round trips", c, spent.trips)
		}
		// The server is empty, so exactly the keys that were read are missing.
		for _, q := range about {
			isPresent := q.Sample.Presence == evidence.Present
			if q.Sample.Asked == nil || isPresent != q.Settled {
				t.Fatalf("%+v: %s has the sample %+v", c, q.Key, q.Sample)
			}
		}
	}
}
