package eventview

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheEndOfAnAlarmIsOmittedOnlyIfAnotherReplacesIt(t *testing.T) {
	alarm := func(second int, key string, cause judge.Cause) inspect.Event {
		at := tuitest.Now.Add(time.Duration(second) * time.Second)
		return inspect.Event{At: at, Kind: inspect.AlarmRaised, Key: key, Reason: &inspect.Reason{Cause: cause}}
	}
	end := inspect.Event{At: tuitest.Now, Kind: inspect.AlarmEnded, Key: "lock:order:1"}
	for name, c := range map[string]struct {
		next      inspect.Event
		isOmitted bool
	}{
		"another alarm at once":   {alarm(1, "lock:order:1", judge.CauseBlocking), true},
		"another alarm later":     {alarm(10, "lock:order:1", judge.CauseBlocking), false},
		"an alarm of its sibling": {alarm(1, "lock:order:2", judge.CauseBlocking), false},
		"a leak of its group":     {alarm(1, "lock:order:2", judge.CauseLeak), true},
		"a leak of another group": {alarm(1, "lock:cart:2", judge.CauseLeak), false},
	} {
		v := New()
		v.SetData(&inspect.Snapshot{Events: []inspect.Event{alarm(-1, end.Key, judge.CauseOverdue), end, c.next}})
		if (len(v.rows) == 2) != c.isOmitted || v.hidden != 0 {
			t.Errorf("%s: %d rows, %d hidden renewals", name, len(v.rows), v.hidden)
		}
	}
}
