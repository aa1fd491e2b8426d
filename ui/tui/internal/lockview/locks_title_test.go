package lockview

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheTitleOfAFilteredList(t *testing.T) {
	s := tuitest.Fresh(5, tuitest.Several(2)...)
	s.Locks[1].Flags = []inspect.Flag{inspect.Perhaps}
	s.Scan = inspect.Progress{Match: []string{"lock:*"}, Others: 1}
	sc := tuitest.ContextOf(&s, 120, 36)
	var v View
	if title, _, _ := v.lines(sc, 120, 20); !strings.HasPrefix(string(title), "1 lock + 1 possible in lock:*, about 1 more") {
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

func TestTheTitleCountsTheFreeRows(t *testing.T) {
	v := new(View)
	s := snapshotAt(1, heldLock("lock:a"), endedLock("lock:b", 0), endedLock("lock:c", 0))
	title, _, _ := v.lines(show(v, s, 80, 24), 80, 20)
	if title != "1 lock + 2 free in lock:*" {
		t.Error(title)
	}
}
