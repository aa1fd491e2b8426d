package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/eventview"
)

func TestEventsPane(t *testing.T) {
	s, _ := renewedOften()
	s.Events = append(s.Events, event(0, inspect.Operator, "a", "force-release: released"))
	for range 20 {
		s.Events = append(s.Events, event(0, inspect.Released, "a", ""), event(0, inspect.Taken, "a", ""))
	}
	for range 14 {
		s.Events = append(s.Events, event(0, inspect.HandedOver, "b", "from a"), event(0, inspect.Renewed, "b", ""))
	}
	got := eventview.NewestEvents(sceneOf(&s, 120, 36), 42, 5)
	if len(got) != 5 || !strings.Contains(got[0], "forced") || !strings.Contains(got[2], "Routine") || !strings.Contains(got[3], "handover") {
		t.Fatalf("want the force-release, and then routine events: %q", got)
	}
}

func TestAcquisitionsDoNotPushANodeFailureOutOfThePane(t *testing.T) {
	node := func(back time.Duration, kind inspect.EventKind) inspect.Event {
		return inspect.Event{At: ago(back), Kind: kind, Node: "n2"}
	}
	for _, c := range []struct {
		events []inspect.Event
		want   string // in the first line
	}{
		{[]inspect.Event{node(time.Hour, inspect.NodeFell)}, "node-down   n2"},
		{[]inspect.Event{node(time.Hour, inspect.NodeFell), node(5*time.Minute, inspect.NodeWentUp)}, "node-up     n2"},
		{[]inspect.Event{node(time.Hour, inspect.NodeFell), node(50*time.Minute, inspect.NodeWentUp)}, "node-up     n2"},
	} {
		s, _ := renewedOften()
		s.Events = c.events
		for range 20 {
			s.Events = append(s.Events, event(0, inspect.Taken, "a", ""), event(0, inspect.Released, "a", ""))
		}
		if got := eventview.NewestEvents(sceneOf(&s, 120, 36), 42, 4); len(got) != 4 || !strings.Contains(got[0], c.want) {
			t.Errorf("want %q: %q", c.want, got)
		}
	}
}
