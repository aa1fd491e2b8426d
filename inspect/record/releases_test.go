package record

import (
	"testing"

	"dlock/inspect"
)

func TestARecordedUndoIsDoneIfItRestoredTheLock(t *testing.T) {
	for text, want := range map[string]bool{
		"undo: restored on 1 of 1 nodes": true, "undo: put back on 1 of 1 nodes": true, "undo: not restored; too late": false,
	} {
		m := summing{out: &Summary{}, releases: map[string][]*Release{}}
		m.acted(inspect.Event{Kind: inspect.Operator, Key: "a", Text: text})
		if got := m.releases["a"][0].Done; got != want {
			t.Errorf("%q: done is %t", text, got)
		}
	}
}
