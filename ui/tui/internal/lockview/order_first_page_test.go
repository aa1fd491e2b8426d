package lockview

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/words"
)

// pageOf is a view with room for so many rows.
func pageOf(rows int) *View {
	v := new(View)
	v.SetHeight(rows)
	return v
}

// recurringLock returns a lock that has had several holds, and has been free since the given second.
func recurringLock(key string, second int) *inspect.Lock {
	l := endedLock(key, second)
	l.Traced = &inspect.Traced{Holds: make([]inspect.TracedHold, 2)}
	return l
}

func TestAHeldLockTakesTheSeatOfAnIdleRow(t *testing.T) {
	type locks = []*inspect.Lock
	for name, c := range map[string]struct {
		room  int
		locks locks
		want  string
	}{
		"a short list":        {4, locks{endedLock("a", 0), endedLock("b", 0), heldLock("c"), heldLock("d")}, "a b c d"},
		"the longest idle":    {3, locks{endedLock("a", 9), endedLock("b", 0), heldLock("c"), heldLock("d")}, "a d c b"},
		"a hold that ended":   {2, locks{endedLock("a", 19), heldLock("b"), heldLock("c")}, "a b c"},
		"a busy lock":         {2, locks{recurringLock("a", 12), heldLock("b"), heldLock("c")}, "a b c"},
		"no longer busy":      {2, locks{recurringLock("a", 10), heldLock("b"), heldLock("c")}, "c b a"},
		"used only once":      {2, locks{recurringLock("a", 0), endedLock("b", 15), heldLock("c")}, "a c b"},
		"only free ones left": {2, locks{endedLock("a", 0), heldLock("b"), endedLock("c", 19)}, "a b c"},
	} {
		got := orderAt(pageOf(c.room), 20, c.locks...)
		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestAGroupWithMembersTakesASeatAndAnEmptyOneGivesItUp(t *testing.T) {
	v := pageOf(2)
	v.Folding = FoldAll
	for _, step := range []struct {
		second int
		locks  []*inspect.Lock
		want   string
	}{
		{5, append(groupOfLocks("job", 20), endedLock("a", 0), heldLock("b")), "job:* b a"},
		{6, []*inspect.Lock{heldLock("a"), heldLock("b"), endedLock("job:1000", 6)}, "job:* b a"},
		{16, []*inspect.Lock{heldLock("a"), heldLock("b")}, "a b job:*"},
	} {
		got := orderAt(v, step.second, step.locks...)
		if got != step.want {
			t.Errorf("after %d s: %s, want %s", step.second, got, step.want)
		}
	}
}

func TestALargeGroupDoesNotKeepOtherHeldLocksOffThePage(t *testing.T) {
	v := pageOf(3)
	locks := append(groupOfLocks("job", 20), endedLock("a", 0))
	orderAt(v, 5, locks...)
	got := orderAt(v, 6, append(locks, heldLock("b"))...)
	if !strings.HasPrefix(got, "job:1002 job:1000 b ") {
		t.Error(got)
	}
}

func TestNoSeatChangesUnderTheUser(t *testing.T) {
	for name, c := range map[string]struct {
		move func(*View)
		want string
	}{
		"nothing is selected": {func(v *View) { v.ClearChoice() }, "d b c a"},
		"the idle row is":     {func(*View) {}, "a b c d"},
		"another row is":      {func(v *View) { v.Navigate(draw.Down) }, "d b c a"},
		"another page":        {func(v *View) { v.Navigate(draw.Bottom); v.Navigate(draw.Up) }, "a b c d"},
	} {
		v := pageOf(3)
		others := []*inspect.Lock{heldLock("b"), heldLock("c"), heldLock("d")}
		orderAt(v, 0, append(others, heldLock("a"))...)
		v.MovedAt = after(0)
		c.move(v)
		got := orderAt(v, 5, append(others, endedLock("a", 1))...)
		if got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestTheDefaultOrderReturnsOnceItHidesNoHeldLock(t *testing.T) {
	v := pageOf(2)
	orderAt(v, 5, endedLock("a", 0), heldLock("b"), heldLock("c"))
	for second := 6; second < 140; second++ {
		want := "c b a"
		if second > 125 {
			want = "a b c"
		}
		got := orderAt(v, second, heldLock("a"), heldLock("b"), heldLock("c"))
		if got != want {
			t.Fatalf("after %d s: %s, want %s", second, got, want)
		}
	}
}

// Whatever the workload, no held lock is below a row that has long been free, and a held lock stays on the page.
func TestTheFirstPageShowsWhatIsHeld(t *testing.T) {
	const names = 24
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 2))
		room := 4 + random.IntN(14)
		v := pageOf(room)
		var heldUntil [names]int
		var before []inspect.ID
		for second := 1; second < 100; second++ {
			var locks []*inspect.Lock
			for i := range heldUntil {
				if second == 1 || random.IntN(3+3*i) == 0 {
					heldUntil[i] = second + 1 + random.IntN(6)
				}
				key := fmt.Sprintf("%c", 'a'+i*7%names)
				if second < heldUntil[i] {
					locks = append(locks, heldLock(key))
				} else {
					locks = append(locks, recurringLock(key, heldUntil[i]))
				}
			}
			order := orderAt(v, second, locks...)

			isHeld := func(r row) bool { return words.IsHeld(r.lock) }
			isIdle := func(r row) bool { return !isHeld(r) && after(second).Sub(r.lock.GoneAt) >= betweenHolds }
			rows := v.rowsBetween(0, len(v.Rows))
			if slices.ContainsFunc(rows[:room], isIdle) && slices.ContainsFunc(rows[room:], isHeld) {
				t.Fatalf("seed %d, after %d s: a held lock is below an idle row: %s", seed, second, order)
			}
			for n, r := range rows {
				was := slices.Index(before, r.lock.ID)
				if was >= 0 && was != n && !isIdle(r) {
					t.Fatalf("seed %d, after %d s: %s has left its seat: %s", seed, second, r.lock.ID.Key, order)
				}
				if n > 0 && v.CompareRows(n-1, v, n) >= 0 {
					t.Fatalf("seed %d, after %d s: several deployments would reorder row %d: %s", seed, second, n, order)
				}
			}
			before = slices.Clone(v.IDs[:room])
		}
	}
}
