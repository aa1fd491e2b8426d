package main

import (
	"regexp"
	"strings"
	"testing"
)

// Hashes have no order, so only the table that maps them to numbers may have them.
func TestTheManualNamesVersionsByNumber(t *testing.T) {
	t.Parallel()
	released := regexp.MustCompile(`(?m)^  ([0-9a-f]{7})[0-9a-f]{33}\b`).FindAllStringSubmatch(repositoryFile(t, ".ci/run"), -1)
	if len(released) == 0 {
		t.Fatal(".ci/run lists no released commit")
	}
	for _, page := range append(filesUnder(t, "docs", ".md"), "README.md") {
		want := 0
		if page == "docs/upgrading.md" {
			want = 1
		}
		content := repositoryFile(t, page)
		for _, commit := range released {
			got := strings.Count(content, commit[1])
			if got != want {
				t.Errorf("%s names the commit %s %d times, want %d", page, commit[1], got, want)
			}
		}
	}
}
