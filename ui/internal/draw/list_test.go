package draw

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestSelectionFollowsIdentity(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var l List[int]
		l.SetHeight(rapid.IntRange(0, 12).Draw(rt, "height"))
		ids := rapid.SliceOfNDistinct(rapid.IntRange(0, 50), 0, 30, rapid.ID).Draw(rt, "ids")
		l.Set(ids)
		for range rapid.IntRange(0, 20).Draw(rt, "steps") {
			l.Navigate(rapid.SampledFrom([]Move{Up, Down, PageUp, PageDown, Top, Bottom, HalfUp, HalfDown}).Draw(rt, "move"))
			was, had := l.Selected()
			before := l.IDs
			next := rapid.Permutation(before).Draw(rt, "shuffled")
			next = slices.DeleteFunc(slices.Clone(next), func(int) bool { return rapid.IntRange(0, 4).Draw(rt, "gone") == 0 })
			next = append(next, rapid.SliceOfNDistinct(rapid.IntRange(51, 90), 0, 5, rapid.ID).Draw(rt, "new")...)
			slices.Sort(next)
			next = slices.Compact(next)
			next = rapid.Permutation(next).Draw(rt, "again")
			l.Set(next)
			is, has := l.Selected()
			if has != (len(next) > 0) {
				rt.Fatalf("selected %v of %v", has, next)
			}
			if had && slices.Contains(next, was) && is != was {
				rt.Fatalf("%d was selected and is still there, but %d is now", was, is)
			}
			if had && has && !slices.Contains(next, was) {
				// The nearest of those after it that are left, else of those before.
				at := slices.Index(before, was)
				want, found := 0, false
				for i := at + 1; i < len(before) && !found; i++ {
					want, found = before[i], slices.Contains(next, before[i])
				}
				for i := at - 1; i >= 0 && !found; i-- {
					want, found = before[i], slices.Contains(next, before[i])
				}
				if found && is != want {
					rt.Fatalf("%d is gone; %d is selected instead of its neighbour %d", was, is, want)
				}
			}
			from, to := l.Window()
			if l.height > 0 && has && (l.Cursor < from || l.Cursor >= to) {
				rt.Fatal("the selection is out of sight")
			}
			if to-from < min(l.height, len(next)) {
				rt.Fatal("the window is not full")
			}
		}
	})
}
