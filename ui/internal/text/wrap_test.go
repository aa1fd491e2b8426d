package text

import (
	"slices"
	"testing"
)

func TestWhereLinesBreak(t *testing.T) {
	const token Safe = "0b9e6c1a-7d42-4f0e-9a35-c81d2e6f4b70"
	for name, c := range map[string]struct{ got, want []Safe }{
		"prose keeps an option whole":  {Wrap("release it --if-overdue", 20), []Safe{"release it", "--if-overdue"}},
		"a screen keeps it whole too":  {HardWrap("release it --if-overdue", 20), []Safe{"release it", "--if-overdue"}},
		"a hyphen takes one cell":      {Wrap("--if-overdue --force x", 20), []Safe{"--if-overdue --force", "x"}},
		"prose keeps a long word":      {Wrap("by "+token+" now", 20), []Safe{"by", token, "now"}},
		"a screen cuts a long word":    {HardWrap("by "+token+" now", 20), []Safe{"by", token[:20], token[20:] + " now"}},
		"a wide word gets its line":    {Wrap("a 注文注文注文注文注文", 20), []Safe{"a", "注文注文注文注文注文"}},
		"an accent stays on its vowel": {HardWrap("cafe\u0301s", 4), []Safe{"cafe\u0301", "s"}},
		"prose has single blanks":      {Wrap(" a  b ", 20), []Safe{"a b"}},
		"a screen keeps inner blanks":  {HardWrap(" a  b ", 20), []Safe{"a  b"}},
		"empty prose is one line":      {Wrap("", 20), []Safe{""}},
		"a screen of one column":       {HardWrap("ab c", 1), []Safe{"a", "b", "c"}},
		"a screen without room":        {HardWrap("a", 0), nil},
	} {
		if !slices.Equal(c.got, c.want) {
			t.Errorf("%s: %q, want %q", name, c.got, c.want)
		}
	}
}
