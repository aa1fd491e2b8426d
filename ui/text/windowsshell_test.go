package text

import "testing"

func TestQuotingForWindows(t *testing.T) {
	const (
		anyShell = ""
		notCmd   = " # for PowerShell or Git Bash, not for cmd.exe"
		onlyBash = " # for Git Bash, not for cmd.exe"
	)
	for _, c := range []struct{ arg, word, note string }{
		{"lock:42", "lock:42", anyShell},
		{"lock:{42}", `"lock:{42}"`, anyShell},
		{"", `""`, anyShell},
		{"@all", `"@all"`, anyShell},
		{"it's a&b|c>d^", `"it's a&b|c>d^"`, anyShell},
		{`C:\a b\c`, `"C:\a b\c"`, anyShell},
		{"$a&b", "'$a&b'", notCmd},
		{"%OS%", "'%OS%'", notCmd},
		{"!OS!", "'!OS!'", notCmd},
		{"a`b", "'a`b'", notCmd},
		{"a”b", "'a”b'", notCmd},
		{`a"&b`, `'a"&b'`, onlyBash},
		{"$a'b", `'$a'\''b'`, onlyBash},
		{"$a’b", "'$a’b'", onlyBash},
		{`a\`, `'a'\\`, onlyBash},
		{`a\\b`, `'a'\\'\b'`, onlyBash},
		{"a\nb", `'"a\nb"'`, onlyBash},
	} {
		word, _ := windowsWord(c.arg)
		note := windowsNote([]string{"dlock", c.arg, "--force"})
		if word != c.word || note != c.note {
			t.Errorf("%q: got %s%s, want %s%s", c.arg, word, note, c.word, c.note)
		}
	}
	if windowsNote([]string{"$a", `a\`, "$b"}) != onlyBash {
		t.Error("the note names a shell that cannot read all arguments")
	}
	if (ShellNote("$a") != "") != onWindows {
		t.Errorf("this system's note is %q", ShellNote("$a"))
	}
}
