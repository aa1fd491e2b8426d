package output

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestLongTableSortsByPlaceAndKey(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table LongTable
		for range rapid.IntRange(0, 30).Draw(t, "rows") {
			key := rapid.SampledFrom([]string{"lock:", "lock:", "lock:order:12345678", ""}).Draw(t, "prefix") +
				string(rapid.SliceOfN(rapid.SampledFrom([]byte{0, 'a', 0xff}), 0, 10).Draw(t, "rest"))
			table.rows = append(table.rows, packedRow{place: rapid.Int16Range(-1, 0).Draw(t, "place"), key: key})
		}
		table.sort()
		if !slices.IsSortedFunc(table.rows, func(a, b packedRow) int {
			return cmp.Or(cmp.Compare(a.place, b.place), strings.Compare(a.key, b.key))
		}) {
			t.Fatalf("%+v", table.rows)
		}
	})
}
