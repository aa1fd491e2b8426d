package recipe

import (
	"cmp"
	"runtime"
	"testing"
)

func TestAKeyInAdviceStaysText(t *testing.T) {
	onWindows := map[string]string{"": `""`, "/a/$(touch x)/lock": "KEY", "/a/{b}/*": `"/a/{b}/*"`}
	for key, want := range map[string]string{
		"/vault/core/lock/7e05": "/vault/core/lock/7e05",
		"":                      "''",
		"/a/$(touch x)/lock":    "'/a/$(touch x)/lock'",
		"/a/{b}/*":              "'/a/{b}/*'",
		"/a';touch x;#":         "KEY",
		`/a\`:                   "KEY",
		"/a\nb":                 "KEY",
		"--from-key":            "KEY",
	} {
		if runtime.GOOS == "windows" {
			want = cmp.Or(onWindows[key], want)
		}
		got := ShellWord(key, "KEY")
		if got != want {
			t.Errorf("%q: got %s, want %s", key, got, want)
		}
	}
}
