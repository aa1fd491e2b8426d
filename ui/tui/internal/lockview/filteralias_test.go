package lockview

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

func TestEventsMatchShownAndPrintedNames(t *testing.T) {
	acquired := inspect.Event{Kind: inspect.Taken}
	failed := inspect.Event{Kind: inspect.Operator, Text: "force-release: already gone"}
	undone := inspect.Event{Kind: inspect.Operator, Text: "undo: restored"}
	for source, e := range map[string]*inspect.Event{
		"acquired": &acquired, "taken": &acquired, "state:acquired": &acquired, "kind:taken": &acquired,
		"state:attempted": &failed, "state:operator": &failed, "state:undo": &undone,
	} {
		f := filter.Parse(source)
		if !f.MatchEvent(e) || f.MatchEvent(&inspect.Event{Kind: inspect.Released}) || f.Unknown(nil) != "" {
			t.Errorf("%s does not select only its event", source)
		}
	}
}

func TestSilentSelectsTheLockThatIsNotRenewed(t *testing.T) {
	stopped := tuitest.LockOf("lock:a", "hhh", inspect.Held, time.Second)
	stopped.Renewals, stopped.LastRenewal, stopped.RenewalPeriod = 3, tuitest.Ago(29*time.Second), 5*time.Second
	renewed := stopped
	renewed.LastRenewal = tuitest.Now
	for _, source := range []string{"flag:silent", "state:silent"} {
		f := filter.Parse(source).ForSnapshot(&inspect.Snapshot{At: tuitest.Now})
		if !f.MatchLock(&stopped) || f.MatchLock(&renewed) || f.Unknown(nil) != "" {
			t.Errorf("%s does not select only the lock that is not renewed", source)
		}
	}
}
