package judge

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// However many events there are in a poll and however seldom they are read: the
// newest are there, and the rare ones that the others would push out; each is
// delivered once, in order, or counted as missed; and what was handed out stays.
func TestJournal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		j := eventLog{size: rapid.IntRange(1, 12).Draw(t, "size")}
		var all []Event
		var views, copies []Snapshot
		seen, delivered, missed := uint64(0), uint64(0), uint64(0)
		next := time.Time{}
		for range rapid.IntRange(1, 12).Draw(t, "looks") {
			for range rapid.IntRange(0, 60).Draw(t, "events") {
				e := Event{
					At: time.Unix(int64(len(all)), 0),
					Kind: rapid.SampledFrom([]EventKind{Taken, Renewed, Released, LostNode, LostNode, LostNode, NodeFell, NodeWentUp, Gap, Operator}).
						Draw(t, "kind"),
				}
				all = append(all, e)
				j.add(e)
			}
			var s Snapshot
			j.show(&s)
			if s.EventCount() != uint64(len(all)) || len(s.Events) > 2*j.size+1 {
				t.Fatalf("%d events kept and %d dropped of %d", len(s.Events), s.EventsDropped, len(all))
			}
			for i, e := range s.Events {
				if all[s.EventNumber(i)] != e {
					t.Fatalf("event %d has the number %d", i, s.EventNumber(i))
				}
			}
			room := j.size / 2
			for i, e := range slices.Backward(all) {
				isRare := e.Kind.Rare()
				if must := len(all)-i <= j.size || isRare && room > 0; must && !slices.Contains(s.Events, e) {
					t.Fatalf("event %d (%s) of %d is not kept", i, e.Kind, len(all))
				}
				if isRare {
					room--
				}
			}
			views = append(views, s)
			s.Events, s.EventsApart = slices.Clone(s.Events), slices.Clone(s.EventsApart)
			copies = append(copies, s)
			if rapid.Bool().Draw(t, "nobody looks") {
				continue
			}
			fresh, left := s.NewEvents(seen)
			for _, e := range fresh {
				if !e.At.After(next) {
					t.Fatalf("event of %v after that of %v", e.At, next)
				}
				next = e.At
			}
			seen, delivered, missed = s.EventCount(), delivered+uint64(len(fresh)), missed+left
			if delivered+missed != seen {
				t.Fatalf("%d delivered and %d missed of %d", delivered, missed, seen)
			}
		}
		for i := range views {
			if !slices.Equal(views[i].Events, copies[i].Events) || !slices.Equal(views[i].EventsApart, copies[i].EventsApart) {
				t.Fatal("what was handed out has changed")
			}
		}
	})
}

// An outage gives thousands of locks an event in one poll: a reader who follows the
// events gets that of the node all the same.
func TestNodesOutliveLocks(t *testing.T) {
	tr := NewHistory(usual(Rules{}, 3))
	now := time.Unix(1, 0)
	tr.Add(Event{At: now, Kind: NodeFell, Node: "n3"})
	for range 100_000 {
		tr.Add(Event{At: now.Add(time.Second), Kind: LostNode, Key: "lock:x", Node: "n3"})
	}
	tr.End()
	var s Snapshot
	tr.eventLog.show(&s)
	events, missed := s.NewEvents(0)
	if events[0].Kind != NodeFell || uint64(len(events))+missed != 100_001 || len(events) > 10_001 {
		t.Errorf("%d events, first %+v; %d missed", len(events), events[0], missed)
	}
}

func TestRenewalsPushNothingOut(t *testing.T) {
	j := eventLog{size: 100}
	for range 50 {
		j.add(Event{Kind: Taken})
		for range 70 {
			j.add(Event{Kind: Renewed})
		}
	}
	if kept := slices.DeleteFunc(j.events, func(e Event) bool { return e.Kind == Renewed }); len(kept) != 50 {
		t.Errorf("%d of 50 events are kept", len(kept))
	}
}
