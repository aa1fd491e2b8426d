package judge

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Recordings store an event's text and nothing else about its cause, so a reworded text
// must still be recognised in its earlier forms. Only add lines to the file.
func TestStoredEventTextsKeepTheirMeaning(t *testing.T) {
	stored, err := os.ReadFile("testdata/stored/event-texts.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(stored)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		e, want := Event{Kind: EventKind(fields[0]), Text: fields[1]}, fields[2]
		_, _, undo := e.Deed()
		var got []string
		for meaning, applies := range map[string]bool{
			"ends-split": e.EndsSplit(), "evicted": e.PossiblyEvicted(), "forced": e.Forced(), "forgotten": e.Forgotten(), "hot": e.Hot(),
			"late": e.Late(), "restarted": e.Restarted(), "retaken": e.Retaken(), "undo": undo, "unreadable": e.Unreadable(),
		} {
			if applies {
				got = append(got, meaning)
			}
		}
		slices.Sort(got)
		if strings.Join(got, ",") != want {
			t.Errorf("%s %q is read as %v, want %s", e.Kind, e.Text, got, want)
		}
	}
}
