package whocmd

import (
	"strings"
	"testing"

	"dlock/inspect/trace"
)

func TestOverwrittenHoldsAreNamed(t *testing.T) {
	for _, isOverwritten := range []bool{false, true} {
		l := incrementedLock()
		l.State.SetCountsUp(false)
		l.Holds[0].Overwritten = isOverwritten
		l.Holds[0].Ending = trace.Unknown
		got := summaryOf(l, "lock:a")
		for _, part := range []string{"overwrote a hold of lock:a", "overwritten"} {
			if strings.Contains(got, part) != isOverwritten {
				t.Errorf("about %q:\n%s", part, got)
			}
		}
	}
}
