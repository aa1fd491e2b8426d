package recipe

import "testing"

func TestAKeyInAdviceStaysText(t *testing.T) {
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
		got := ShellWord(key, "KEY")
		if got != want {
			t.Errorf("%q: got %s, want %s", key, got, want)
		}
	}
}
