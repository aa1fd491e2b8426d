package words

import (
	"testing"

	"dlock/inspect"
)

func TestAnAlarmAboutWaitersMarksTheHolder(t *testing.T) {
	got := Voice{Live: true}.EventDetail(&inspect.Event{
		Kind:   inspect.AlarmRaised,
		Owner:  "worker-2",
		Text:   "2 clients are waiting, longest wait 29s.",
		Reason: &inspect.Reason{Cause: inspect.CauseBlocking},
	})
	if got != "2 clients are waiting, longest wait 29s (held by worker-2)" {
		t.Error(got)
	}
}
