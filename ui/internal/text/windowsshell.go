package text

import (
	"fmt"
	"runtime"
	"strings"
)

// On Windows, dlock cannot know whether a command will be pasted into cmd.exe, PowerShell or Git Bash.
const onWindows = runtime.GOOS == "windows"

const (
	// cmdSyntax are the characters with which cmd.exe runs a command, writes a file or inserts a variable.
	cmdSyntax = "&|<>%"
	// activeInDoubleQuotes are those that one of the three shells expands there, or that end the quotes.
	activeInDoubleQuotes = "$%!`\"“”„"
)

// suitsDoubleQuotes reports whether all three shells take an argument literally within double quotes.
func suitsDoubleQuotes(arg string) bool {
	hasEscape := strings.Contains(arg, `\\`) || strings.HasSuffix(arg, `\`)
	return !strings.ContainsAny(arg, activeInDoubleQuotes) && !hasEscape && printable(arg)
}

func doubleQuoted(arg string) string {
	if isBareWord(arg) && arg[0] != '@' { // PowerShell expands @name
		return arg
	}
	return `"` + arg + `"`
}

// windowsWord is an argument of dlock for all three shells. They remove double quotes in different ways but leave
// single quotes within them alone, so those mark the escaped form; see [FromWindowsShell].
func windowsWord(arg string) string {
	if isInDoubleQuotes(arg) {
		arg = Quote(arg) // or dlock would remove the quotes
	}
	if needsWindowsEscapes(arg) {
		return `"` + escapedForWindows(arg) + `"`
	}
	return doubleQuoted(arg)
}

func needsWindowsEscapes(arg string) bool {
	return !suitsDoubleQuotes(arg) || strings.ContainsAny(arg, cmdSyntax) || strings.HasPrefix(arg, "'")
}

func escapedForWindows(arg string) string {
	return "'" + escapeBytes(arg, cmdSyntax+activeInDoubleQuotes+`\`, `\x%02x`) + "'"
}

// FromWindowsShell decodes the escaped form that [Shell] writes on Windows, as a shell passes it on.
// isEscaped is false for any other argument.
func FromWindowsShell(passed string) (arg string, isEscaped bool) {
	if len(passed) < 2 || passed[0] != '\'' {
		return passed, false
	}
	arg, err := Unquote(`"` + passed[1:len(passed)-1] + `"`)
	if err != nil || !needsWindowsEscapes(arg) || escapedForWindows(arg) != passed {
		return passed, false
	}
	return arg, true
}

// escapeBytes formats each byte of the special characters, and of those that may not be shown.
func escapeBytes(s, special, format string) string {
	var out []byte
	var rd reader
	for i := 0; i < len(s); {
		r, size, ok := rd.next(s[i:])
		isPlain := ok && !strings.ContainsRune(special, r)
		for _, c := range []byte(s[i : i+size]) {
			if isPlain {
				out = append(out, c)
			} else {
				out = fmt.Appendf(out, format, c)
			}
		}
		i += size
	}
	return string(out)
}

// withoutCmdSyntax takes a word in the form of [Quote]. cmd.exe knows no \", and expands % within quotes too.
func withoutCmdSyntax(quoted string) string {
	if !strings.Contains(quoted, `\"`) && !strings.Contains(quoted, "%") {
		return quoted
	}
	return escapeBytes(quoted, cmdSyntax, `\x%02x`)
}
