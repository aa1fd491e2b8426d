package lockview

import (
	"cmp"
	"testing"

	"dlock/inspect"
)

func TestNumbersInNamesSortByTheirValue(t *testing.T) {
	sorted := []string{"", "a", "a-", "a1", "a1:2", "a1:10", "a1x", "a2", "a10", "a19", "a100", "a:", "b"}
	for i, a := range sorted {
		for j, b := range sorted {
			if compareNames(a, b) != cmp.Compare(i, j) {
				t.Errorf("%q and %q: %d", a, b, compareNames(a, b))
			}
		}
	}
	for _, by := range []Order{ByTrouble, ByName} {
		got := orderAt(&View{By: by}, 0, oldLock("job:10"), oldLock("job:2"), heldLock("order:10"), heldLock("order:2"))
		if got != "job:2 job:10 order:2 order:10" {
			t.Errorf("by %s: %s", OrderWords[by], got)
		}
	}
}

func TestHoldersSortByTheirCells(t *testing.T) {
	heldBy := func(key, name, token string) *inspect.Lock {
		l := heldLock(key)
		l.Owners[0].Name = name
		l.Owners[0].Token = token
		return l
	}
	got := orderAt(&View{By: ByOwner}, 0,
		heldBy("a", "", "9f6c1c52-7a3e-4b0d-8d55-0c6f3e1a2b47"), heldBy("b", "", "10ac1c52-7a3e-4b0d-8d55-0c6f3e1a2b47"),
		heldBy("c", "worker-10", "worker-10"), heldBy("d", "worker-2", "worker-2"))
	if got != "d c b a" {
		t.Error(got)
	}
}
