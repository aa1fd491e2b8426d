package lockview

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheTitleOfAFilteredList(t *testing.T) {
	s := tuitest.Fresh(5, tuitest.Several(2)...)
	s.Locks[1].Flags = []inspect.Flag{inspect.Perhaps}
	s.Scan = inspect.Progress{Match: []string{"lock:*"}, Others: 1}
	sc := tuitest.ContextOf(&s, 120, 36)
	var v View
	if title, _, _ := v.lines(sc, 120, 20); !strings.HasPrefix(string(title), "Locks in lock:*, and 1 possible lock, about 1 more") {
		t.Error(title)
	}
	v.Filter = filter.Parse("zzz")
	if title, _, _ := v.lines(sc, 120, 20); title != "0 of 2 keys in lock:*   filter: zzz" {
		t.Error(title)
	}
}

func TestTheTitleCutsNoPattern(t *testing.T) {
	for w, want := range map[int]string{40: "lock:* job-lock:default:* wallet:*", 30: "lock:* and 2 more patterns", 20: "3 patterns"} {
		got := patternsWithin(w, []string{"lock:*", "job-lock:default:*", "wallet:*"})
		if string(got) != want {
			t.Errorf("in %d cells: %s", w, got)
		}
	}
}

func TestTheTitleCountsTheLocksOnlyIfTheHeaderDoesNot(t *testing.T) {
	v := new(View)
	s := snapshotAt(1, heldLock("lock:a"), endedLock("lock:b", 0), endedLock("lock:c", 0))
	for isZoomed, want := range map[bool]string{false: "Locks in lock:*", true: "1 held in lock:*"} {
		sc := show(v, s, 80, 24)
		sc.Layout = screen.NewLayout(80, 24, isZoomed)
		title, _, _ := v.lines(sc, 80, 20)
		if string(title) != want {
			t.Errorf("%q, want %q", title, want)
		}
	}
}

func TestTheTitleSaysWhenTheNamesOmitTheirPrefix(t *testing.T) {
	const long = "inventory:warehouse:north-rhine-westphalia:reconciliation"
	for name, c := range map[string]struct {
		key         string
		w, others   int
		beyondMatch bool
		want        string
	}{
		"a short key":       {key: "lock:a", w: 80, want: `Locks in lock:*`},
		"a long key":        {key: "lock:" + long, w: 80, want: `Locks in lock:*, shown without "lock:"`},
		"a wide screen":     {key: "lock:" + long, w: 250, want: `Locks in lock:*`},
		"among other names": {key: "lock:" + long, w: 80, beyondMatch: true, want: `Locks, shown without "lock:"`},
		"only other names":  {key: long, w: 80, beyondMatch: true, want: `Locks`},
		"missing rows": {
			key: "lock:" + long, w: 75, others: 3, beyondMatch: true,
			want: `Locks, "lock:" omitted, about 3 more elsewhere (a: search all)`,
		},
		"room for one note": {key: "lock:" + long, w: 60, others: 3, want: `Locks in lock:*, about 3 more (a: search all)`},
	} {
		s := snapshotAt(0, heldLock(c.key))
		s.Scan.Others = c.others
		s.Scan.BeyondMatch = c.beyondMatch
		v := new(View)
		title, _, lines := v.lines(show(v, s, c.w, 24), c.w, 20)
		if string(title) != c.want {
			t.Errorf("%s: %s\n%s", name, title, lines[1])
		}
	}
}
