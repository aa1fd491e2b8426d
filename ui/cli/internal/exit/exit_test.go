package exit

import "testing"

// The code that needs a person soonest wins.
func TestWorse(t *testing.T) {
	order := []int{OK, NotThere, Incomplete, Refused, NoNode, Failure}
	for i, a := range order {
		for j, b := range order {
			if got := Worse(a, b); got != order[max(i, j)] {
				t.Errorf("of %d and %d it is %d", a, b, got)
			}
		}
	}
}
