package whycmd

import (
	"slices"
	"strconv"
	"testing"

	"dlock/inspect"
)

func TestLargeGroupsDoNotCrowdOutARareLockWord(t *testing.T) {
	var search lockWordSearch
	for _, group := range []string{"account", "cart", "login", "order", "price", "seat"} {
		for i := range 1000 {
			search.add(group + ":lock:" + strconv.Itoa(i))
		}
	}
	wanted := map[string]bool{"zone:Lock": true, "listed:lock": false, "declared:lock": false, "blocked": false}
	for name := range wanted {
		search.add(name)
	}
	names, hasMore := search.unlisted([]*inspect.Lock{{ID: inspect.ID{Key: "listed:lock"}}}, []string{"declared:*"})
	if len(names) != maxUnlistedReads || !hasMore {
		t.Errorf("%d names, more: %v", len(names), hasMore)
	}
	for name, want := range wanted {
		if slices.ContainsFunc(names, func(n scannedName) bool { return n.key == name }) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}
