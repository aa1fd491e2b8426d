package main

import (
	"regexp"
	"strings"
	"testing"
)

// Hashes have no order, so only the table that maps them to numbers may have them.
func TestTheManualNamesVersionsByNumber(t *testing.T) {
	t.Parallel()
	const tablePage = "docs/reference/earlier-upgrades.md"
	row := regexp.MustCompile(`(?m)^\| [\d.]+ \| ([0-9a-f]{7}) \|$`)
	released := row.FindAllStringSubmatch(repositoryFile(t, tablePage), -1)
	if len(released) == 0 {
		t.Fatalf("%s lists no released commit", tablePage)
	}
	if newest := released[0][1]; !strings.Contains(repositoryFile(t, ".ci/run"), "\nlast_release="+newest) {
		t.Errorf("the table of versions begins with %s, which is not last_release in .ci/run", newest)
	}
	for _, page := range append(filesUnder(t, "docs", ".md"), "README.md") {
		want := 0
		if page == tablePage {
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
