package option

import (
	"strings"
	"testing"
)

func TestNearestAllowsOneEditForThreeLetters(t *testing.T) {
	names := []string{"release", "timeout", "replicas"}
	for typed, want := range map[string]string{
		"relase":      "release",
		"timeoutxyz":  "timeout",
		"timeoutwxyz": "",
		"imeout":      "timeout",
		"meout":       "",
		"rep":         "replicas",
		"watch":       "",
	} {
		got := Nearest(typed, names)
		if got != want {
			t.Errorf("%q is nearest to %q, want %q", got, typed, want)
		}
	}
}

// Each comparison with a long name allocates a row.
func TestNearestDoesNotCompareNamesOfAVeryDifferentLength(t *testing.T) {
	typed := strings.Repeat("x", 1000)
	names := []string{strings.Repeat("y", 100), strings.Repeat("y", 2000)}
	comparisons := testing.AllocsPerRun(10, func() { Nearest(typed, names) })
	if comparisons > 0 {
		t.Errorf("%v names were compared", comparisons)
	}
}
