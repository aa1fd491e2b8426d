package lanes

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/trace"
)

// hotHistory is a lock's snapshot some seconds ago. It is hot from 26 s to 16 s ago and from 8 s to 4 s ago.
// If idle is set, it is free from 22 s ago until its acquisition 12 s ago.
func hotHistory(at float64, idle bool) (*inspect.Snapshot, *inspect.Lock) {
	calmHold := 16.0
	if idle {
		calmHold = 12
	}
	events := []inspect.Event{
		event(28, inspect.Taken, "a", 0), event(26, inspect.HandedOver, "", judge.CauseHot),
		event(calmHold, inspect.Taken, "b", 0), event(8, inspect.HandedOver, "", judge.CauseHot), event(4, inspect.Taken, "c", 0),
	}
	s, l := polled(1, "c", slices.DeleteFunc(events, func(e inspect.Event) bool { return e.At.After(ago(at)) })...)
	s.At = ago(at)
	if at <= 26 && at > 16 || at <= 8 && at > 4 {
		l.Findings = []inspect.Finding{{ID: evidence.FindingHot}}
	}
	if idle && at <= 22 && at > 12 {
		l.State, l.Owners, l.GoneAt = inspect.Expired, nil, ago(22)
	}
	return s, l
}

func TestTheTimeInWhichALockWasHot(t *testing.T) {
	overrun := inspect.TracedHold{Addr: "10.0.0.1:1", TokenHash: "x", Start: ago(24), End: ago(19), StartSeen: true, Ending: trace.Expired, Unreleased: true}
	for name, tc := range map[string]struct {
		played [][2]float64 // the snapshots that were passed to Update, from and to seconds ago
		idle   bool
		traced []inspect.TracedHold
		want   string
	}{
		"followed":              {played: [][2]float64{{30, 0}}, want: "/[=##########[=======####[===>"},
		"free while still hot":  {played: [][2]float64{{30, 0}}, idle: true, want: "/[=#####         [===####[===>"},
		"with a traced overrun": {played: [][2]float64{{30, 0}}, traced: []inspect.TracedHold{overrun}, want: "/[=##[====x##[=======####[===>"},
		"first end skipped":     {played: [][2]float64{{30, 22}, {10, 0}}, want: "/[=#/////////[=======####[===>"},
		"opened while hot":      {played: [][2]float64{{19, 0}}, want: "/[=##########[=======####[===>"},
		"played again":          {played: [][2]float64{{10, 0}, {30, 0}}, want: "/[=##########[=======####[===>"},
		"not followed":          {want: "/[=#/////////[=======#///[===>"},
	} {
		t.Run(name, func(t *testing.T) {
			var hot HotEnds
			for _, part := range tc.played {
				for at := part[0]; at >= part[1]; at-- {
					s, _ := hotHistory(at, tc.idle)
					hot.Update(s)
				}
			}
			s, l := hotHistory(0, tc.idle)
			l.Traced = &inspect.Traced{Holds: tc.traced}
			chart := Found{}.Chart(s, l, &hot, ago(30), now)
			got := chart.stripRow(newWindow(now, 30*time.Second, 30), func(*row, *Hold) {}).line(0, true).Text()
			if string(got) != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
