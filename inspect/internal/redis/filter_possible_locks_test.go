package redis

import (
	"fmt"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/store"
)

func TestTheLastSampledKeysStaySampledHoweverLongTheyAreGone(t *testing.T) {
	t.Parallel()
	srv, _, _ := startServer(t, lab.Config{Kind: lab.Embedded}, 1)
	now := time.Now()
	srv.Now = func() time.Time { return now }
	name := func(n int) string { return fmt.Sprint("invoice:", n) }
	var possible possibleLocks
	none := store.NewNameSet()
	for n := range 3 * maxDropped {
		possible.admitSampled(srv, name(n), sampledPossible)
		possible.dropMissing(srv, none)
		now = now.Add(time.Hour)
		earlier := name(max(0, n-maxDropped))
		if !possible.isSampled(earlier) {
			t.Fatalf("%s is forgotten after %s", earlier, name(n))
		}
	}
	if possible.isSampled(name(0)) {
		t.Error("no key is ever forgotten")
	}
}
