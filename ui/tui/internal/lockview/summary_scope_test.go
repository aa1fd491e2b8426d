package lockview

import (
	"fmt"
	"strings"
	"testing"

	"dlock/inspect"
)

func TestTheSummarySaysWhatASearchOfAllKeysWouldAdd(t *testing.T) {
	flag := heldLock("user:1:lock")
	flag.Flags = []inspect.Flag{inspect.Perhaps}
	for glob, want := range map[string]bool{"lock:*": true, "*": false} {
		s := snapshotAt(1, heldLock("export:mutex"), flag)
		s.Scan = inspect.Progress{Match: []string{glob}, Passes: 1, Outside: 1, MorePossible: 7}
		v := new(View)
		facts := fmt.Sprint(v.summaryPanel(show(v, s, 80, 24)).brief.Facts)
		for _, part := range []string{"1 of about 8 PERHAPS keys listed (a:", "other key names not read (a:"} {
			if strings.Contains(facts, part) != want {
				t.Errorf("%s: %q in %s", glob, part, facts)
			}
		}
	}
}

func TestTheSummaryCountsPossibleLocksWhileNoneIsListed(t *testing.T) {
	s := snapshotAt(1, heldLock("export:mutex"))
	s.Scan = inspect.Progress{Match: []string{"lock:*"}, Passes: 1, MorePossible: 5}
	v := new(View)
	facts := fmt.Sprint(v.summaryPanel(show(v, s, 80, 24)).brief.Facts)
	if !strings.Contains(facts, "0 of about 5 PERHAPS keys listed") {
		t.Error(facts)
	}
}

func TestAnEmptySearchOfOtherNamesSaysEachLimitOnce(t *testing.T) {
	s := snapshotAt(1)
	s.Scan = inspect.Progress{
		Match: []string{"lock:*"}, Passes: 1, Outside: 400, MorePossible: 150,
		BeyondMatch: true, SamplesDenied: true, LargestGroup: "order:*",
	}
	v := new(View)
	sc := show(v, s, 250, 36)
	title, _, _ := v.lines(sc, 250, 20)
	page := sc.NewPage(250)
	v.nothingFound(sc, page)
	shown := fmt.Sprint(title, page.Lines)
	for part, want := range map[string]int{"a to search": 1, "order:*": 1, "ACL": 1, "Scanned all": 0, "in lock:*": 0} {
		if strings.Count(shown, part) != want {
			t.Errorf("want %q %d times in %s", part, want, shown)
		}
	}
}
