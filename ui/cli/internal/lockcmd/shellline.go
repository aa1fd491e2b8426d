package lockcmd

import (
	"os"
	"runtime"
	"strings"
	"unicode"

	"dlock/ui/internal/text"
)

// shellLineHint continues the error for a command that seems to be a quoted shell line, and is "" for any other.
// It shows only the end of the command line, so that the user keeps the lock's options.
func shellLineHint(command []string) string {
	line := command[0]
	if len(command) > 1 || !strings.ContainsAny(line, " \t\n|&;<>") {
		return ""
	}
	if _, err := os.Stat(line); err == nil {
		return ""
	}
	const advice = "; dlock starts no shell, so for a shell line write: -- "
	switch {
	case runtime.GOOS == "windows":
		return advice + `cmd /c "LINE"`
	case strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) }):
		return advice + "sh -c 'LINE'" // it would be printed with escapes, which sh does not read
	}
	return advice + "sh -c " + text.SingleQuoted(line)
}
