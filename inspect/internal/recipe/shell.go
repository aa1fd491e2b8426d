package recipe

import (
	"runtime"
	"strings"
)

// ShellWord writes a key as one argument of a command that advice suggests. Advice is prose, whose backslashes and
// unprintable bytes are escaped for display, so a key that quotes alone cannot protect becomes the placeholder.
func ShellWord(key, placeholder string) string {
	needsEscape := func(r rune) bool {
		isPrintable := ' ' <= r && r <= '~'
		return !isPrintable || r == '\'' || r == '\\'
	}
	switch {
	case strings.HasPrefix(key, "-"), strings.ContainsFunc(key, needsEscape):
		return placeholder
	case key != "" && strings.Trim(strings.ToLower(key), "abcdefghijklmnopqrstuvwxyz0123456789-_./:") == "":
		return key
	case runtime.GOOS != "windows":
		return "'" + key + "'"
	case strings.ContainsAny(key, "\"$%!`"): // cmd.exe knows only double quotes, which do not protect these
		return placeholder
	}
	return `"` + key + `"`
}
