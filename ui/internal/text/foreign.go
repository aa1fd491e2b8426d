package text

import (
	"slices"
	"strings"
)

// Foreign is [Shell] for another program or a file name, to which dlock's escapes mean nothing. A whole command
// needs its [ForeignNote].
func Foreign(args ...string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = foreignWord(arg, onWindows)
	}
	return strings.Join(words, " ")
}

func foreignWord(arg string, forWindows bool) string {
	switch {
	case forWindows && suitsDoubleQuotes(arg):
		return doubleQuoted(arg)
	case !printable(arg), forWindows && strings.ContainsAny(arg, cmdSyntax+`"`): // a quote would expose later words
		return throughPrintf(arg)
	case isBareWord(arg):
		return arg
	}
	return SingleQuoted(arg)
}

// throughPrintf has the shell produce the bytes that may not be shown, or on which cmd.exe would act.
func throughPrintf(arg string) string {
	return `"$(printf '` + escapeBytes(arg, cmdSyntax+activeInDoubleQuotes+`\'()-`, `\%03o`) + `')"`
}

// ForeignNote is the comment that follows a whole command from [Foreign], if only some of the system's shells can
// read it. Otherwise it is "".
func ForeignNote(args ...string) string {
	if !onWindows {
		return ""
	}
	return windowsNote(args)
}

func windowsNote(args []string) string {
	// PowerShell has no backslash escapes and ends a string at curly quotes too.
	needsBash := func(arg string) bool {
		suitsPowerShell := foreignWord(arg, true) == "'"+arg+"'" && !strings.ContainsAny(arg, "‘’‚‛")
		return !suitsDoubleQuotes(arg) && !suitsPowerShell
	}
	switch {
	case slices.ContainsFunc(args, needsBash):
		return " # for Git Bash"
	case slices.ContainsFunc(args, func(arg string) bool { return !suitsDoubleQuotes(arg) }):
		return " # for PowerShell or Git Bash"
	}
	return ""
}
