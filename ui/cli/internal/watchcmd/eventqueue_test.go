package watchcmd

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"dlock/inspect"
)

// What does not fit goes, oldest first, and is counted where it is missing.
func TestEventQueueIsBounded(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		q := newEventQueue(rapid.IntRange(1, 9).Draw(rt, "most"))
		added, got := 0, 0
		check := func(events []inspect.Event) {
			for _, e := range events {
				if e.Kind == inspect.Gap {
					var n int
					if _, err := fmt.Sscan(e.Text, &n); err != nil || n < 1 {
						rt.Fatalf("%q: %v", e.Text, err)
					}
					got += n
					continue
				}
				if e.Text != fmt.Sprint(got) {
					rt.Fatalf("event %s, want %d", e.Text, got)
				}
				got++
			}
			if len(events) > q.most+1 {
				rt.Fatalf("%d events were kept of %d", len(events), q.most)
			}
		}
		for range rapid.IntRange(0, 8).Draw(rt, "rounds") {
			n := rapid.IntRange(1, 30).Draw(rt, "events")
			for range n {
				q.add(inspect.Event{Kind: inspect.Taken, Text: fmt.Sprint(added)})
				added++
			}
			if events, ok := q.take(); ok {
				check(events)
			}
		}
		q.close()
		for {
			events, ok := q.take()
			if !ok {
				break
			}
			check(events)
		}
		if got != added {
			rt.Fatalf("%d of %d events were told", got, added)
		}
	})
}

// A slow reader still gets the event of a node whose failure affected many locks.
func TestEventQueueKeepsRareEvents(t *testing.T) {
	q := newEventQueue(10)
	q.add(inspect.Event{Kind: inspect.NodeFell})
	for range 100 {
		q.add(inspect.Event{Kind: inspect.LostNode})
	}
	events, _ := q.take()
	if events[0].Kind != inspect.Gap || events[1].Kind != inspect.NodeFell || events[2].Kind != inspect.LostNode || int(q.lost())+len(events)-1 != 101 {
		t.Errorf("%d lost, and %+v", q.lost(), events)
	}
}
