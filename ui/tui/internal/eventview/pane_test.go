package eventview

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

func TestRenewalsAreRowsOnRequest(t *testing.T) {
	s, l := tuitest.RenewedOften()
	for i, c := range []struct {
		view View
		rows int
	}{{View{}, 1}, {View{Only: l.ID}, 1}, {View{Renewals: true}, 90}, {View{Filter: filter.Parse("kind:renewed")}, 89}} {
		c.view.SetData(&s)
		if len(c.view.rows) != c.rows {
			t.Errorf("case %d: %d rows, want %d", i, len(c.view.rows), c.rows)
		}
	}
}

func TestPaneHasNoRoutineEvents(t *testing.T) {
	at := func(second int64, kind inspect.EventKind) inspect.Event {
		return inspect.Event{At: time.Unix(second, 0), Kind: kind, Key: "a"}
	}
	var got string
	for _, r := range paneRows([]inspect.Event{
		at(1, inspect.Taken), at(3, inspect.HandedOver), at(2, inspect.Operator), at(4, inspect.NodeFell), at(5, inspect.Released),
	}, 9) {
		got += string(r.Kind) + " "
	}
	if got != string(inspect.NodeFell)+" operator " {
		t.Error(got)
	}
}

func TestAnOperatorsActionHasOneRow(t *testing.T) {
	at := func(second int64, kind inspect.EventKind, text string) inspect.Event {
		return inspect.Event{At: time.Unix(second, 0), Kind: kind, Key: "a", Token: "1", Text: text}
	}
	s := inspect.Snapshot{Events: []inspect.Event{
		at(2, inspect.Released, ""), at(1, inspect.Operator, "force-release: released; key deleted"),
		at(3, inspect.Operator, "undo: restored on 1 of 1 nodes"), at(4, inspect.Taken, ""), at(5, inspect.Released, ""),
	}}
	for i, c := range []struct {
		view View
		rows int
	}{{View{}, 3}, {View{Only: inspect.ID{Key: "a"}}, 3}, {View{Filter: filter.Parse("kind:taken")}, 1}} {
		c.view.SetData(&s)
		if len(c.view.rows) != c.rows || c.view.hidden != 0 {
			t.Errorf("case %d: %d rows, want %d; %d hidden", i, len(c.view.rows), c.rows, c.view.hidden)
		}
	}
}
