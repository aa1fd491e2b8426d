package lanes

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func TestATracedTokenWithoutAQuorumIsNoHold(t *testing.T) {
	stored := strings.Repeat("a", 32)
	running := inspect.TracedHold{TokenHash: trace.TokenHash(stored), Start: ago(8), StartSeen: true}
	short := inspect.TracedHold{TokenHash: trace.TokenHash("b"), Start: ago(5), End: ago(4.9), StartSeen: true, Ending: trace.Released}
	for name, tt := range map[string]struct {
		state  inspect.State
		traced inspect.TracedHold
		events []inspect.Event
		holds  int
	}{
		"on a minority":             {inspect.Partial, running, nil, 0},
		"it has lost its quorum":    {inspect.Partial, running, []inspect.Event{event(8, inspect.Taken, "a", 0)}, 1},
		"a hold beside a leftover":  {inspect.Partial, short, nil, 1},
		"an attempt during a split": {inspect.Split, short, nil, 0},
		"a hold before the split":   {inspect.Split, short, []inspect.Event{event(2, inspect.WentSplit, "a", 0)}, 1},
	} {
		s, l := polled(3, "", tt.events...)
		l.State = tt.state
		l.Owners = []inspect.Owner{{Token: stored}, {Token: "c"}}
		l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{tt.traced}}
		holds := FromSnapshot(s, l, ago(20), now).Holds
		if len(holds) != tt.holds {
			t.Errorf("%s: got %+v, want %d holds", name, holds, tt.holds)
		}
	}
}
