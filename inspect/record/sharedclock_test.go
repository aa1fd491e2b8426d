package record

import (
	"path/filepath"
	"testing"

	"dlock/inspect"
)

func TestPlayersShareAClock(t *testing.T) {
	// The event of a recording comes with its second poll.
	recorded := func(polls ...int) *Recording {
		name := filepath.Join(t.TempDir(), "r")
		w, err := Create(name, MinMax, "test")
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		for i, n := range polls {
			s := steady(n)
			if i > 0 {
				s.Events = []inspect.Event{{At: steady(polls[1]).At, Kind: inspect.Taken, Key: "k"}}
			}
			if err := w.Add(s); err != nil {
				t.Fatal(err)
			}
		}
		return opened(t, name)
	}
	all := NewPlayers(recorded(0, 20, 40), recorded(10, 30, 50))
	a, b := all[0], all[1]
	if s, err := b.Get(t.Context(), steady(0).Locks[0].ID.Key); err != nil || len(s.Locks) > 0 {
		t.Errorf("before its recording began a deployment has %d locks: %v", len(s.Locks), err)
	}
	for i, c := range []struct {
		do   func()
		poll int
	}{
		{func() { a.Step(1) }, 10},
		{func() { b.ToEvent(1) }, 20},
		{func() { a.ToChange(1) }, 30},
		{func() { b.ToChange(-1) }, 20},
		{func() { a.Step(9) }, 50},
		{func() { b.Step(-1) }, 40},
		{func() { a.ToEvent(-1) }, 30},
		{func() { b.Step(-9) }, 0},
	} {
		c.do()
		for _, p := range all {
			if got, want := p.Position().Moment, steady(c.poll).At; !got.Equal(want) {
				t.Fatalf("move %d leads to %v, want %v", i, got, want)
			}
		}
	}
}
