package filter

import (
	"testing"

	"dlock/inspect"
)

func TestProblemEventsIncludeAlarms(t *testing.T) {
	for _, c := range []struct {
		name  string
		event inspect.Event
		want  bool
	}{
		{"acquisition", inspect.Event{Kind: inspect.Taken}, false},
		{"renewal", inspect.Event{Kind: inspect.Renewed}, false},
		{"release", inspect.Event{Kind: inspect.Released}, false},
		{"handover", inspect.Event{Kind: inspect.HandedOver}, false},
		{"node down", inspect.Event{Kind: inspect.NodeFell}, true},
		{"loss", inspect.Event{Kind: inspect.Released, Reason: &inspect.Reason{Cause: inspect.CauseLost}}, true},
		{"eviction", inspect.Event{Kind: inspect.Released, Reason: &inspect.Reason{Cause: inspect.CauseEvicted}}, true},
		{"acquisition after an expiry", inspect.Event{Kind: inspect.Taken, Reason: &inspect.Reason{Cause: inspect.CauseAfterExpiry}}, true},
	} {
		if got := Parse("is:problem").MatchEvent(&c.event); got != c.want {
			t.Errorf("%s: is:problem matches = %t, want %t", c.name, got, c.want)
		}
	}
}

func TestEventsOfAnUnknownHolder(t *testing.T) {
	for _, c := range []struct {
		name  string
		event inspect.Event
		want  bool
	}{
		{"unnamed holder", inspect.Event{Kind: inspect.Taken, Token: "a1"}, true},
		{"named holder", inspect.Event{Kind: inspect.Taken, Token: "a1", Owner: "web-1"}, false},
		{"no holder", inspect.Event{Kind: inspect.NodeFell}, false},
	} {
		if got := Parse("owner:?").MatchEvent(&c.event); got != c.want {
			t.Errorf("%s: owner:? matches = %t, want %t", c.name, got, c.want)
		}
	}
}
