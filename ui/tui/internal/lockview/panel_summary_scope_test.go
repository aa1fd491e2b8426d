package lockview

import (
	"fmt"
	"strings"
	"testing"

	"dlock/inspect"
)

func TestTheSummarySaysWhatASearchOfAllKeysWouldAdd(t *testing.T) {
	for _, c := range []struct {
		scan inspect.Progress
		want string
	}{
		{inspect.Progress{Match: []string{"lock:*"}, Outside: 1}, "keys with other names (a:"},
		{inspect.Progress{Match: []string{"lock:*"}, MorePossible: 5}, "about 5 more possible locks (a:"},
		{inspect.Progress{Match: []string{"lock:*"}}, ""},
		{inspect.Progress{Match: []string{"*"}, Outside: 1, MorePossible: 7}, ""},
	} {
		s := snapshotAt(1, heldLock("export:mutex"))
		s.Scan = c.scan
		s.Scan.Passes = 1
		v := new(View)
		facts := fmt.Sprint(v.summaryPanel(show(v, s, 80, 24)).brief.Facts)
		if !strings.Contains(facts, c.want) || strings.Contains(facts, "not read") != (c.want != "") {
			t.Errorf("%+v: %s", c.scan, facts)
		}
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
