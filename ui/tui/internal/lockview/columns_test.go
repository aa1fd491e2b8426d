package lockview

import (
	"testing"

	"dlock/ui/tui/internal/tuitest"
)

func TestAHolderHasNoNounOrQuotesInTheTable(t *testing.T) {
	for value, want := range map[string]string{"t-1": "t-1", "abc": "abc", tuitest.PlainToken: "7613…e9fb"} {
		l := heldLock("lock:a")
		l.Owners[0].Token = value
		l.Copies[0].Token = value
		v := new(View)
		tuitest.LineWith(t, tableLines(v, show(v, snapshotAt(0, l), 120, 36)), "  "+want+"  ")
	}
}
