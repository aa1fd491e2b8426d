package text

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestQuotingForWindows(t *testing.T) {
	for arg, want := range map[string]string{
		"lock:42":   "lock:42",
		"lock:{42}": `"lock:{42}"`,
		"":          `""`,
		"@all":      `"@all"`,
		`C:\a b\c`:  `"C:\a b\c"`,
		"it's a^":   `"it's a^"`,
		"a&b|c>d<e": `"'a\x26b\x7cc\x3ed\x3ce'"`,
		"%OS%":      `"'\x25OS\x25'"`,
		"$a!`":      `"'\x24a\x21\x60'"`,
		`a"&b`:      `"'a\x22\x26b'"`,
		"a”b":       `"'a\xe2\x80\x9db'"`,
		`a\`:        `"'a\x5c'"`,
		"é\n":       `"'é\x0a'"`,
		"'a'":       `"''a''"`,
	} {
		word := windowsWord(arg)
		if word != want {
			t.Errorf("%q: got %s, want %s", arg, word, want)
		}
	}
}

func TestAWordForWindowsRunsNothingAndIsReadBack(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"&", "|", "<", ">", "%", "!", "$", "`", `"`, "'", `\`, `\x26`, " ", "a", "é", "”", "\n", "\xff"})
	rapid.Check(t, func(t *rapid.T) {
		key := strings.Join(rapid.SliceOfN(pieces, 1, 6).Draw(t, "key"), "")
		passed := windowsWord(key)
		if isInDoubleQuotes(passed) {
			passed = passed[1 : len(passed)-1]
		}
		if strings.ContainsAny(passed, cmdSyntax) || !suitsDoubleQuotes(passed) {
			t.Fatalf("a shell acts on %s", passed)
		}
		arg, _ := FromWindowsShell(passed)
		got, err := Unquote(arg)
		if got != key || err != nil {
			t.Fatalf("%s is read as %q: %v", passed, got, err)
		}
	})
}

func TestOtherSingleQuotesAreNoEscapedForm(t *testing.T) {
	for _, passed := range []string{"'", "'lock:*'", `'a\x41'`, `'a\x26`, "'a&b'", `a\x26b`} {
		arg, isEscaped := FromWindowsShell(passed)
		if isEscaped || arg != passed {
			t.Errorf("%s is read as %q", passed, arg)
		}
	}
}

func TestAKeyInAMessageGivesCmdNothingOutsideQuotes(t *testing.T) {
	for quoted, want := range map[string]string{`"a&b"`: `"a&b"`, `"a\"&b"`: `"a\"\x26b"`, `"%OS%&"`: `"\x25OS\x25\x26"`} {
		got := withoutCmdSyntax(quoted)
		if got != want {
			t.Errorf("%s: got %s, want %s", quoted, got, want)
		}
	}
}
