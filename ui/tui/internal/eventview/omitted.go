package eventview

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/tui/internal/lockinfo"
)

// atOnce is the most time between the end of an alarm and the alarm that takes its place.
const atOnce = 3 * time.Second

// omitted returns the events that get no row: those that only repeat an operator's action, and the ends of alarms that
// another alarm replaces. Such an end would read as good news.
func omitted(events []inspect.Event) map[*inspect.Event]bool {
	without := lockinfo.Restated(events)
	nextAlarm := make(map[string]time.Time) // by key
	leaks := make(map[string][]time.Time)   // by group
	for i := range events {
		status, isAlarm := events[i].Status()
		if isAlarm && status.Name == inspect.StatusLeak {
			group := dialect.GroupOf(events[i].Key)
			leaks[group] = append(leaks[group], events[i].At)
		}
	}

	for i := len(events) - 1; i >= 0; i-- {
		e := &events[i]
		_, isAlarm := e.Status()
		if isAlarm {
			nextAlarm[e.Key] = e.At
		}
		if e.Kind != inspect.AlarmEnded {
			continue
		}
		isAtOnce := func(t time.Time) bool { return t.Sub(e.At).Abs() <= atOnce }
		// All locks of a leak share one alarm, which names the oldest.
		joinsLeak := len(leaks) > 0 && slices.ContainsFunc(leaks[dialect.GroupOf(e.Key)], isAtOnce)
		if isAtOnce(nextAlarm[e.Key]) || joinsLeak {
			without[e] = true
		}
	}
	return without
}
