package text

import (
	"os/exec"
	"strings"
	"testing"
)

func TestForeignWordsForWindows(t *testing.T) {
	const notCmd, onlyBash = " # for PowerShell or Git Bash", " # for Git Bash"
	for _, c := range []struct{ arg, word, note string }{
		{`C:\R&D\a b`, `"C:\R&D\a b"`, ""},
		{"$a", "'$a'", notCmd},
		{"$a'b", `'$a'\''b'`, onlyBash},
		{"$a&b", `"$(printf '\044a\046b')"`, onlyBash},
		{`a"b`, `"$(printf 'a\042b')"`, onlyBash},
	} {
		word := foreignWord(c.arg, true)
		note := windowsNote([]string{"redis-cli", c.arg})
		if word != c.word || note != c.note {
			t.Errorf("%q: got %s%s, want %s%s", c.arg, word, note, c.word, c.note)
		}
	}
}

func TestAShellReadsAForeignWordAsItsBytes(t *testing.T) {
	sh, err := exec.LookPath("sh")
	if err != nil || onWindows {
		t.Skip("no POSIX shell")
	}
	for _, arg := range []string{"/a b/c", `"a"`, "/caf\xe9/x", "-\t%s'\\n$(id)`id`\"!/x", "/a\nb/\u200b.redis", "/$a&b/"} {
		for _, forWindows := range []bool{false, true} {
			word := foreignWord(arg, forWindows)
			got, err := exec.CommandContext(t.Context(), sh, "-c", "printf %s "+word).Output()
			if string(got) != arg || err != nil || !printable(word) || strings.Contains(word, "\n") {
				t.Errorf("%s is read as %q, want %q: %v", word, got, arg, err)
			}
		}
	}
}
