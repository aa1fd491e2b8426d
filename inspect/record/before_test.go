package record

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect"
)

// A lock that was held from the beginning is told, also if the first look had not
// asked all nodes about it yet, and so is its end.
func TestHeldBeforeTheFirstLookKnewIt(t *testing.T) {
	began := time.Now()
	look := func(after time.Duration, complete bool, states ...inspect.State) *Frame {
		s := &inspect.Snapshot{At: began.Add(after), Complete: complete}
		for n, state := range states {
			l := &inspect.Lock{ID: inspect.ID{Key: string(rune('a' + n))}, State: state, Owners: []inspect.Owner{{Token: "t", Holds: state == inspect.Held}}}
			s.Locks = append(s.Locks, l)
		}
		return frameOf(s)
	}
	m := newSumming()
	m.frame(look(0, false, inspect.Held, inspect.Unknown), true, true)
	m.frame(look(time.Second, true, inspect.Held, inspect.Held), false, false)
	end := look(3*time.Second, true, inspect.Held)
	end.Events = []inspect.Event{{At: end.At, Kind: inspect.Released, Key: "b", Token: "t"}}
	m.frame(end, false, false)
	m.end()
	if len(m.out.Locks) != 2 {
		t.Fatalf("%+v", m.out.Locks)
	}
	for _, l := range m.out.Locks {
		want := map[string]time.Duration{"a": 3 * time.Second, "b": 2 * time.Second}[l.Key]
		if l.Count != 1 || l.Total != want || !l.Longest.Before {
			t.Errorf("%+v, want %v", l, want)
		}
	}
}

// Two restarts of a node that soon follow one another are two, each at its own time.
func TestRestartsThatFollowOneAnother(t *testing.T) {
	began := start
	m := newSumming()
	for n, text := range []string{"n1 was started 3s ago.", "n1 was started 4s ago.", "n1 was replaced by another run 0s ago.", "n1 was replaced by another run 1s ago.", "n1 was replaced by another run 0s ago."} {
		s := &inspect.Snapshot{At: began.Add(time.Duration(n) * time.Second), Complete: true}
		s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "restarted", Severity: inspect.Medium, Text: text}.Recovered(s.At), Nodes: []string{"n1"}}}
		f := frameOf(s)
		if n == 2 || n == 4 {
			f.Events = []inspect.Event{{At: s.At, Kind: inspect.NodeWentUp, Node: "n1", Text: "answers again after a restart"}}
		}
		m.frame(f, n == 0, n == 0)
	}
	m.end()
	var at []time.Duration
	for _, f := range m.out.Findings {
		at = append(at, f.From.Sub(began))
	}
	if want := []time.Duration{-3 * time.Second, 2 * time.Second, 4 * time.Second}; !slices.Equal(at, want) {
		t.Errorf("%v, want %v", at, want)
	}
}

// A hold is told to be as long as was seen, and it is said what was not.
func TestHoldsWhoseEndsWereNotSeen(t *testing.T) {
	const late = "at some time in the last 12s"
	m := newSumming()
	for n, events := range [][]inspect.Event{
		nil,
		{{Kind: inspect.Taken, Key: "a"}, {Kind: inspect.Taken, Key: "b", Text: late}},
		{{Kind: inspect.Ended, Key: "a", Text: late}, {Kind: inspect.Released, Key: "b"}},
	} {
		s := &inspect.Snapshot{At: time.Now().Add(time.Duration(n) * time.Minute), Complete: true}
		for i := range events {
			events[i].At = s.At
		}
		s.Events = events
		m.frame(frameOf(s), n == 0, n == 0)
	}
	m.end()
	for _, l := range m.out.Locks {
		if h := l.Longest; l.Count != 1 || h.Late != (l.Key == "a") || h.Before != (l.Key == "b") || l.Shorter != h.Late || l.Longer != h.Before {
			t.Errorf("%+v", l)
		}
	}
}

func TestALossOutranksTheOutageBeforeItAndIsNoHandover(t *testing.T) {
	began := time.Now()
	m := newSumming()
	for n, id := range []string{"unknown", "retaken", "unknown"} {
		l := &inspect.Lock{ID: inspect.ID{Key: "a"}, Findings: []inspect.Finding{{ID: id, Severity: inspect.High}}}
		s := &inspect.Snapshot{At: began.Add(time.Duration(n) * time.Second), Complete: true, Locks: []*inspect.Lock{l}}
		f := frameOf(s)
		if n == 1 {
			f.Events = []inspect.Event{{At: s.At, Kind: inspect.HandedOver, Key: "a", Token: "t", Text: "from another token; n1 came back without it"}}
		}
		m.frame(f, n == 0, true)
	}
	m.end()
	if l := m.out.Locks[0]; l.Worst.ID != "retaken" || l.HandOvers != 0 || m.out.Findings[0].ID != "retaken" {
		t.Errorf("%+v\n%+v", l, m.out.Findings)
	}
}
