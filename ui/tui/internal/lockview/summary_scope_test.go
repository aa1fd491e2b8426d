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
