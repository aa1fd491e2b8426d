package lockview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

// foundKeys returns a group of long holds that only a search has found.
func foundKeys(name string, n int, ttl time.Duration) []*inspect.Lock {
	return changed(groupOfLocks(name, n), func(l *inspect.Lock) {
		*l = *oldLock(l.ID.Key)
		l.OnlyFound = true
		l.Expiry = tuitest.ExpiresIn(ttl)
	})
}

func changed(locks []*inspect.Lock, change func(*inspect.Lock)) []*inspect.Lock {
	for _, l := range locks {
		change(l)
	}
	return locks
}

func loans() []*inspect.Lock {
	return changed(foundKeys("loan", 300, 240*time.Hour), func(l *inspect.Lock) { l.Flags = []inspect.Flag{inspect.Perhaps} })
}

func rowNames(v *View) (names []string) {
	for _, r := range v.rowsBetween(0, len(v.Rows)) {
		names = append(names, string(r.name("")))
	}
	return names
}

func TestOnlyALargeGroupOfLongLivedFoundKeysIsQuiet(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		keys    []*inspect.Lock
		isQuiet bool
	}{
		"lockouts":       {foundKeys("auth", 60, day), true},
		"possible locks": {loans(), true},
		"just enough":    {foundKeys("auth", leastQuietKeys, day), true},
		"too few":        {foundKeys("auth", leastQuietKeys-1, day), false},
		"short TTLs":     {foundKeys("auth", 60, time.Hour), false},
		"chosen keys":    {changed(foundKeys("lock:order", 50, day), func(l *inspect.Lock) { l.OnlyFound = false }), false},
	} {
		v := new(View)
		show(v, snapshotAt(0, c.keys...), 120, 36)
		hasAllRows := len(v.Rows) == len(c.keys) && len(v.groups) == 0
		if v.InQuietGroup(c.keys[0]) != c.isQuiet || hasAllRows == c.isQuiet {
			t.Errorf("%s: %s", name, rowNames(v))
		}
	}
}

func TestAQuietGroupComesLastAndIsCounted(t *testing.T) {
	var locks []*inspect.Lock
	for name := range strings.FieldsSeq("a b c d e f g h i j k z") {
		locks = append(locks, heldLock(name))
	}
	v := new(View)
	sc := show(v, snapshotAt(0, slices.Concat(foundKeys("auth", 60, 5*time.Hour), locks, loans())...), 80, 24)
	got := strings.Join(rowNames(v), " ")
	if got != "a b c d e f g h i j k z auth:* loan:*" {
		t.Error(got)
	}
	for i := 1; i < len(v.Rows); i++ {
		if v.CompareRows(i-1, v, i) >= 0 {
			t.Errorf("the rows of several deployments would have %d and %d in another order", i-1, i)
		}
	}
	v.Move(len(v.Rows))
	shown := slices.Concat(sc.Header(), v.Render(sc))
	for _, want := range []string{"72 held  ", "and 300 possible locks", "60 locks", "  300 possible"} {
		tuitest.LineWith(t, shown, want)
	}
}

func TestAProblemOrAWaiterKeepsItsRowInAQuietGroup(t *testing.T) {
	keys := foundKeys("auth", 60, 5*time.Hour)
	keys[10].Flags = []inspect.Flag{inspect.NoExpiry}
	keys[10].Expiry = inspect.Expiry{Never: true}
	keys[20].Waiters = inspect.Known(1)
	v := new(View)
	show(v, snapshotAt(0, keys...), 120, 36)
	rows := rowNames(v)
	if !slices.Equal(slices.Sorted(slices.Values(rows[:2])), []string{"auth:1010", "auth:1020"}) || rows[2] != "auth:*" {
		t.Fatal(rows)
	}
	if v.groups[0].held != 58 || v.InQuietGroup(keys[10]) || v.InQuietGroup(keys[20]) {
		t.Errorf("the group stands for %d keys", v.groups[0].held)
	}
}

func TestARenewedLockKeepsItsRowInAQuietGroupAtAnyFolding(t *testing.T) {
	for _, folding := range []Folding{FoldUnreadable, FoldAll} {
		keys := foundKeys("auth", 60, 5*time.Hour)
		keys[10].HeldSince = tuitest.Ago(time.Second)
		keys[10].Findings = []inspect.Finding{{ID: evidence.FindingRenewing}}
		v := &View{Folding: folding}
		show(v, snapshotAt(0, keys...), 120, 36)
		if rowNames(v)[0] != "auth:1010" || v.groups[0].held != 59 {
			t.Errorf("folding %d: %s", folding, rowNames(v))
		}
	}
}

func TestTheRowOfAQuietGroupCountsItsLocksAndItsPossibleLocks(t *testing.T) {
	keys := loans()
	keys[0].Flags = nil
	v := new(View)
	sc := show(v, snapshotAt(0, keys...), 80, 24)
	tuitest.LineWith(t, tableLines(v, sc), "1 lock + 299 possible")
}

func TestThePanelOfAQuietGroupSaysThatItGrows(t *testing.T) {
	keys := foundKeys("invoice", 200, 24*time.Hour)
	v := new(View)
	for second := range 120 {
		show(v, snapshotAt(second, keys[:leastQuietKeys+second]...), 120, 36)
	}
	sc := show(v, snapshotAt(120, keys[:leastQuietKeys+120]...), 120, 36)
	facts := groupPanel(sc, v.groups[0]).brief.Facts
	if !v.groups[0].isQuiet || facts[0].Label != "growth" {
		t.Error(facts)
	}
}

func TestTheKeysOfAQuietGroupFillFreeLinesAndCanBeListed(t *testing.T) {
	keys := foundKeys("invoice", 25, 24*time.Hour)
	v := new(View)
	show(v, snapshotAt(0, keys...), 120, 36)
	if len(v.Rows) < 5 || v.groupAt(0) == nil || !v.OnlyFillsLine(1) {
		t.Fatal(rowNames(v))
	}
	v.Filter = filter.Parse(v.groupAt(0).Filter())
	show(v, snapshotAt(1, keys...), 120, 36)
	if len(v.Rows) != len(keys) || v.OnlyFillsLine(1) || !v.InQuietGroup(keys[0]) {
		t.Error(rowNames(v))
	}
}

func TestAQuietGroupStaysOneRowWhileItShrinks(t *testing.T) {
	keys := foundKeys("auth", leastQuietKeys, 24*time.Hour)
	v := new(View)
	for second := range keys {
		show(v, snapshotAt(second, keys[second:]...), 120, 36)
		left := len(keys) - second
		if (len(v.groups) > 0) != (left > handful) {
			t.Fatalf("with %d keys: %s", left, rowNames(v))
		}
	}
}
