package record

import (
	"path/filepath"
	"testing"

	"dlock/inspect"
)

func TestFindChangePassesOverRenewals(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	var events []inspect.Event
	for n := range 12 {
		s, kind := steady(n), inspect.Renewed
		if n == 1 || n == 2 || n == 9 {
			kind = inspect.Taken
		}
		events = append(events, inspect.Event{At: s.At, Kind: kind, Key: "k"})
		s.Events, s.Target.Quorum = events, 1+n/4 // another quorum makes a key frame
		if err := w.Add(s); err != nil {
			t.Fatal(err)
		}
	}
	r := opened(t, name)
	for _, c := range [][3]int{{0, 1, 1}, {2, 1, 9}, {9, 1, -1}, {11, 1, -1}, {11, -1, 9}, {9, -1, 2}, {2, -1, 1}, {1, -1, -1}, {0, -1, -1}} {
		if got := r.FindChange(c[0], c[1]); got != c[2] {
			t.Errorf("from %d by %d to %d, want %d", c[0], c[1], got, c[2])
		}
	}
}
