package cli

import (
	"slices"
	"strings"
	"testing"
)

func TestTheEscapedArgumentsOfWindowsAreDecoded(t *testing.T) {
	for _, c := range []struct {
		passed, want string
		warns        bool
	}{
		{`release 'a\x26b' --token '\x25t'`, "release a&b --token %t", false},
		{`get -- '-a\x7cb' 'c'`, "get -- -a|b 'c'", false},
		{`run 'a\x26b' -- echo 'a\x26b'`, `run a&b -- echo 'a\x26b'`, false},
		{"ls 'lock:*'", "ls 'lock:*'", true},
	} {
		warned := false
		got := decodeWindowsArguments(strings.Fields(c.passed), func(string, ...any) { warned = true })
		if !slices.Equal(got, strings.Fields(c.want)) || warned != c.warns {
			t.Errorf("%s: %q, warned: %v", c.passed, got, warned)
		}
	}
}
