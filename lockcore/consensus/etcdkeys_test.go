package consensus

import (
	"fmt"
	"slices"
	"testing"
)

func TestKeyCursorListsEachKeyOnceInLinearTime(t *testing.T) {
	var jobs []string
	for i := range 100_000 {
		jobs = append(jobs, fmt.Sprintf("job/%07d", i*7))
	}
	jobs = append(jobs, "job/z", "job/\xff\xff")
	stored := slices.Concat([]string{"a"}, jobs, []string{"job0", "\xff"})

	for prefix, want := range map[string][]string{"": stored, "job/": jobs, "none/": nil} {
		var got []string
		counted := 0
		cursor := newKeyCursor(prefix)
		for more := true; more; {
			from, _ := slices.BinarySearch(stored, string(cursor.from))
			end, _ := slices.BinarySearch(stored, string(cursor.end()))
			if string(cursor.end()) == "\x00" {
				end = len(stored)
			}
			counted += end - from

			page := Page{More: end-from > pageKeys}
			for _, key := range stored[from:min(end, from+pageKeys)] {
				page.KVs = append(page.KVs, KV{Key: []byte(key)})
				got = append(got, key)
			}
			more = cursor.advance(page)
		}
		// With one end for all pages, etcd would count each key 25 times.
		if !slices.Equal(got, want) || counted > 10*len(want) {
			t.Errorf("%q: listed %d of %d keys, for which etcd counted %d", prefix, len(got), len(want), counted)
		}
	}
}
