package store

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestOnce(t *testing.T) {
	o := NewNameSet()
	for range 2 {
		for n := range 5 * minSlots {
			name := strconv.Itoa(n)
			if o.Has(name) || !o.Add(name) || o.Add(name) || !o.Has(name) || o.Len() != n+1 {
				t.Fatalf("%s is not new, or new twice: %d names", name, o.Len())
			}
		}
		o.Reset()
		if o.Len() != 0 {
			t.Fatalf("%d names are left", o.Len())
		}
	}

	if some, full := o.Sift([]string{"a", "b", "a", "c", "d"}, 3); !slices.Equal(some, []string{"a", "b", "c"}) || !full {
		t.Errorf("%q %v", some, full)
	}
	if some, full := o.Sift([]string{"c", "d", "a"}, 9); !slices.Equal(some, []string{"d"}) || full {
		t.Errorf("%q %v", some, full)
	}
}

func TestBackoff(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 1000).Draw(t, "failures")
		d := Backoff(n, rapid.Float64Range(0, 0.999).Draw(t, "r"))
		if d < firstBackoff*4/5 || d > maxBackoff*6/5 {
			t.Fatalf("backoff(%d) = %v", n, d)
		}
		if Backoff(n, 0.5) > Backoff(n+1, 0.5) {
			t.Fatalf("the pause shrinks at %d", n)
		}
	})
	if Backoff(1, 0.5) != time.Second || Backoff(100, 0.5) != maxBackoff {
		t.Errorf("%v %v", Backoff(1, 0.5), Backoff(100, 0.5))
	}
}
