package wording

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
)

func TestPreviousTokensOfHandovers(t *testing.T) {
	start := time.Unix(1796118050, 0)
	to := func(token string) inspect.Event {
		return inspect.Event{At: start.Add(time.Second), Kind: inspect.HandedOver, Key: "k", Token: token, Text: fromUnnamed}
	}
	before := inspect.Snapshot{At: start, Interval: time.Second, Locks: []*inspect.Lock{
		{ID: inspect.ID{Key: "k"}, State: inspect.Held, Owners: []inspect.Owner{{Token: "a", Holds: true}}},
	}}
	for name, c := range map[string]struct {
		later   time.Duration
		dropped uint64
		want    []string
	}{
		"the next snapshot":   {time.Second, 0, []string{"a", "b"}},
		"after a seek":        {time.Hour, 0, []string{"", "b"}},
		"after missed events": {time.Second, 1, []string{"", ""}},
	} {
		after := inspect.Snapshot{At: start.Add(c.later), Events: []inspect.Event{to("b"), to("c")}, EventsDropped: c.dropped}
		var m Handovers
		m.Add(&before, &after)
		if got := []string{m.Previous(&after.Events[0]), m.Previous(&after.Events[1])}; !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
