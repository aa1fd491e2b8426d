package metrics

import (
	"maps"
	"reflect"
	"testing"

	"dlock/inspect/internal/lockcache"
	"dlock/inspect/testdata/churntest"
)

// The locks are in five groups, so that with fewer places groups also displace one another.
func TestIncrementalTallyEqualsRecount(t *testing.T) {
	t.Parallel()
	for seed := range uint64(60) {
		groups := 1 + int(seed%6)
		kept, fresh := New(groups), New(groups)
		for s := range churntest.Snapshots(seed, 80) {
			kept.Observe(s)
			fresh.classes = lockcache.Classes[class]{}
			if fresh.Observe(s); !reflect.DeepEqual(kept.tally, fresh.tally) {
				t.Fatalf("seed %d, snapshot %d: the tally depends on earlier snapshots", seed, s.Seq)
			}
			if s.Scan.Passes == 0 {
				continue
			}
			got, want := kept.tally, count(&s, lockcache.Each(s.Locks), fresh.set.Of)
			maps.DeleteFunc(got.groups, func(_ string, g *groupTally) bool { return *g == groupTally{} })
			maps.DeleteFunc(want.groups, func(_ string, g *groupTally) bool { return *g == groupTally{} })
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, snapshot %d: the tally differs from that of all locks", seed, s.Seq)
			}
		}
	}
}
