package agecache

import (
	"os"
	"reflect"
	"testing"
	"time"

	"dlock/inspect"
)

func TestGroupsAreKeptBetweenRuns(t *testing.T) {
	dir, now := t.TempDir(), time.Date(2026, 3, 14, 12, 0, 0, 0, time.UTC)
	open := func(db int) *GroupFile { return Open(dir, []string{"a:1"}, func() time.Time { return now }).Groups(db) }
	watch := func(groups ...*inspect.Group) {
		open(0).Share(inspect.Snapshot{At: now, Groups: groups, Endings: map[string]inspect.Endings{"": {Released: 1}}})
	}
	nightly := &inspect.Group{
		Pattern: "lock:nightly", Folded: true, Endings: inspect.Endings{Released: 1, Expired: 2, Lost: 3, Unknown: 4},
		P50: 5, Max: 6, TTL: 7, Watched: 8, Last: now, Recent: []time.Duration{9},
		Evidence: inspect.GroupEvidence{Longest: 10, LongestAt: now, Late: 1, UsedAsLock: true},
	}
	nightly.Election.HandoversLeft = 11
	nightly.Election.Surplus = -12
	nightly.Election.LastPolled = now
	orders := &inspect.Group{Pattern: "lock:order:*", Endings: inspect.Endings{Released: 7}, Last: now}
	watch(nightly)
	watch(&inspect.Group{Pattern: "lock:nightly", Endings: inspect.Endings{Released: 1}, Last: now}, orders) // a run that began earlier
	if got := open(0).Load(); !reflect.DeepEqual(got, inspect.Groups{nightly, orders}) || len(open(1).Load()) > 0 {
		t.Errorf("%+v; in another database %v", got, open(1).Load())
	}
	now = now.Add(retention)
	if len(open(0).Load()) > 0 {
		t.Error("old groups are kept")
	}
	if err := os.WriteFile(open(0).file, []byte(`[{"pattern":`), 0o600); err != nil {
		t.Fatal(err)
	}
	orders.Last = now
	watch(orders)
	if len(open(0).Load()) != 1 {
		t.Error("a damaged file is not replaced")
	}
}
