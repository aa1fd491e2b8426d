package lockview

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/testdata/churntest"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/tui/internal/tuitest"
)

// sortedRows lists the locks that match in a new view, also those that have ended.
func sortedRows(locks []*inspect.Lock, f filter.Filter, by Order, reverse bool) []int {
	v := View{Filter: f, By: by, Reverse: reverse}
	return v.Arrangement(inspect.Snapshot{Locks: locks}, false).Arrange().matching
}

// arrangeFromScratch reads and sorts every lock. It takes the cases as given, since those depend on earlier snapshots.
func arrangeFromScratch(o Arrangement, known cases) (rows []int, counts lockinfo.Counts) {
	locks, counts := o.Snap.Locks, tuitest.Count(&o.Snap, o.queues)
	for i, l := range locks {
		if o.filter.MatchLock(l) && (!ended(l) || known[l.ID] != nil || o.listsEnded || l.ID == o.selected) {
			rows = append(rows, i)
		}
	}
	slices.SortFunc(rows, func(a, b int) int {
		return compareRanked(locks, rankedAt(locks, a, o.by), rankedAt(locks, b, o.by), o.by, o.reverse)
	})
	if o.by == ByTrouble && !o.reverse {
		places := fn.Map(locks, func(l *inspect.Lock) place { return new(memberOf(l)).place(known[l.ID], nil, false) })
		slices.SortStableFunc(rows, func(a, b int) int { return comparePlaces(places[a], places[b]) })
	}
	if o.before != nil {
		rows, _ = keepOrder(o.before, rows, fn.Map(rows, func(i int) inspect.ID { return locks[i].ID }))
	}
	return rows, counts
}

func TestIncrementalArrangementEqualsOneFromScratch(t *testing.T) {
	t.Parallel()
	filters := []string{"", "", "", "order", "!job", "state:silent"}
	for seed := range labtest.QuickSize[uint64](5, 50) {
		random := rand.New(rand.NewPCG(seed, 1))
		v := View{Folding: FoldNone}
		var last Arranged
		var lastRows []int
		var lastIDs []inspect.ID
		for s := range churntest.Snapshots(seed, 80) {
			switch random.IntN(20) {
			case 0:
				v.By, v.Reverse = Order(random.IntN(int(NumOrders))), random.IntN(3) == 0
			case 1:
				v.By, v.Reverse = ByTrouble, false
			case 2:
				v.Filter = filter.Parse(filters[random.IntN(len(filters))])
			case 3, 4, 5:
				v.Cursor, v.MovedAt = random.IntN(max(1, len(v.IDs))), s.At
			}
			o := v.Arrangement(s, random.IntN(8) == 0)
			got := o.Arrange()
			rows, counts := arrangeFromScratch(o, got.cases)
			ids := fn.Map(rows, func(i int) inspect.ID { return s.Locks[i].ID })
			if !reflect.DeepEqual(got.Counts, counts) {
				t.Fatalf("seed %d, snapshot %d: counts\n got %+v\nwant %+v", seed, s.Seq, got.Counts, counts)
			}
			if !slices.Equal(got.rows, rows) || !slices.Equal(got.ids, ids) {
				t.Fatalf("seed %d, snapshot %d: rows\n got %v\nwant %v", seed, s.Seq, got.rows, rows)
			}
			if !slices.Equal(last.rows, lastRows) || !slices.Equal(last.ids, lastIDs) {
				t.Fatalf("seed %d, snapshot %d: the previous rows were changed", seed, s.Seq)
			}
			last, lastRows, lastIDs = got, rows, ids
			if random.IntN(10) > 0 { // otherwise the result is dropped, as an outdated one is
				v.SetRows(got)
			}
		}
	}
}
