package draw

import (
	"testing"

	"dlock/ui/internal/text"
)

func TestCutTextEndsInAMark(t *testing.T) {
	for s, want := range map[string]string{"abcdef": "abc…", "abcd": "abcd", "abc   ": "abc ", "────────": "────"} {
		if got := NewLine(4).Add(Style{}, text.Clean(s)).String(); got != want {
			t.Errorf("%q is cut to %q, want %q", s, got, want)
		}
	}
}
