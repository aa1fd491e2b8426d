// Package charset decides from the environment whether a terminal can show dlock's Unicode symbols.
package charset

import (
	"cmp"
	"slices"
	"strings"
)

// Locale is the locale that applies to characters, in lower case, or "" if none is set.
func Locale(getenv func(string) string) string {
	return strings.ToLower(cmp.Or(getenv("LC_ALL"), getenv("LC_CTYPE"), getenv("LANG")))
}

// IsGarbledByScreen reports whether the process runs in a GNU screen that would garble the symbols. Without a locale,
// screen does not pass UTF-8 on. In an East Asian one, it gives two cells to each line and dot.
func IsGarbledByScreen(getenv func(string) string) bool {
	// With both variables, either program may be the inner one.
	isInScreen := getenv("STY") != "" && getenv("TMUX") == ""
	language, _, _ := strings.Cut(Locale(getenv), "_")
	return isInScreen && slices.Contains([]string{"", "ja", "ko", "zh"}, language)
}
