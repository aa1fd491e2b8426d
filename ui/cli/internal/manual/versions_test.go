package main

import (
	"regexp"
	"strings"
	"testing"
)

// Hashes have no order, so only the table that maps them to numbers may have them.
func TestTheManualNamesVersionsByNumber(t *testing.T) {
	t.Parallel()
	row := regexp.MustCompile(`(?m)^\| [\d.]+ \| ([0-9a-f]{7}) \|$`)
	released := row.FindAllStringSubmatch(repositoryFile(t, "docs/upgrading.md"), -1)
	if len(released) == 0 {
		t.Fatal("docs/upgrading.md lists no released commit")
	}
	if newest := released[0][1]; !strings.Contains(repositoryFile(t, ".ci/run"), "\nlast_release="+newest) {
		t.Errorf("the table of versions begins with %s, which is not last_release in .ci/run", newest)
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
