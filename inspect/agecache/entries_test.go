package agecache

import (
	"maps"
	"testing"

	"pgregory.net/rapid"
)

func TestSightingsAreAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all entries
		want := make(map[holdHash]entry)
		for range rapid.IntRange(0, 40).Draw(t, "puts") {
			h := holdHash(rapid.Uint64Range(0, 9).Draw(t, "hash")) << 60
			n := rapid.SliceOfN(rapid.Int64(), 15, 15).Draw(t, "times")
			before, was := want[h]
			if got, ok := all.get(h); ok != was || got != before {
				t.Fatalf("%+v, %v; want %+v, %v", got, ok, before, was)
			}
			want[h] = entry{n[0], n[1], n[2], n[13], n[3], n[4], n[5], n[6], n[7], n[8], n[9], n[10], n[11], n[12], n[14]}
			all.put(h, want[h])
		}
		if got := maps.Collect(all.each()); !maps.Equal(got, want) || all.len() != len(want) {
			t.Fatalf("%v, want %v", got, want)
		}
	})
}
