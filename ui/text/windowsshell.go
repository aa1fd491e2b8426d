package text

import (
	"runtime"
	"strings"
)

// On Windows, dlock cannot know whether a command will be pasted into cmd.exe, PowerShell or Git Bash.
const onWindows = runtime.GOOS == "windows"

// NotForCmd ends every [ShellNote] that is not empty.
const NotForCmd = ", not for cmd.exe"

// ShellNote is the comment that follows a whole command from [Shell], if only some of the system's shells can
// read it. Otherwise it is "". cmd.exe knows no single quotes, and would run what follows an & within them.
func ShellNote(args ...string) string {
	if !onWindows {
		return ""
	}
	return windowsNote(args)
}

func windowsNote(args []string) (note string) {
	for _, arg := range args {
		word, suitsCmd := windowsWord(arg)
		if suitsCmd {
			continue
		}
		// PowerShell has no backslash escapes and ends a string at curly quotes too. Its version 5 does not
		// pass double quotes on to a program.
		if word != "'"+arg+"'" || strings.ContainsAny(arg, `"‘’‚‛`) {
			return " # for Git Bash" + NotForCmd
		}
		note = " # for PowerShell or Git Bash" + NotForCmd
	}
	return note
}

// windowsWord uses double quotes if all three shells take their content literally, and single quotes otherwise.
func windowsWord(arg string) (word string, suitsCmd bool) {
	isExpanded := strings.ContainsAny(arg, "$%!`")
	hasQuote := strings.ContainsAny(arg, `"“”„`)
	hasEscape := strings.Contains(arg, `\\`) || strings.HasSuffix(arg, `\`)
	switch {
	case isExpanded || hasQuote || hasEscape || !printable(arg):
		return singleQuotedArgument(arg), false
	case isBareWord(arg) && arg[0] != '@': // PowerShell expands @name
		return arg, true
	}
	return `"` + arg + `"`, true
}
