package cli

import (
	"runtime"
	"slices"
	"strings"

	"dlock/ui/internal/text"
)

// fromWindowsShell decodes the escaped arguments of a command that dlock has printed on Windows.
func (p *program) fromWindowsShell(args []string) []string {
	if runtime.GOOS != "windows" {
		return args
	}
	return decodeWindowsArguments(args, p.Warnf)
}

// decodeWindowsArguments also notices a line that was quoted for another shell and run in cmd.exe, which passes single
// quotes on. The command would otherwise report that a lock is gone, or that nothing matches.
func decodeWindowsArguments(args []string, warnf func(string, ...any)) []string {
	args = slices.Clone(args)
	isLiteral := false
	hasStrayQuote := false
	for i, arg := range args {
		if arg == "--" && slices.Contains(args[:i], "run") {
			break // the rest is the job's
		}
		isLiteral = isLiteral || arg == "--"
		decoded, isEscaped := text.FromWindowsShell(arg)
		args[i] = decoded
		hasStrayQuote = hasStrayQuote || !isLiteral && !isEscaped && strings.HasPrefix(arg, "'")
	}
	if hasStrayQuote { // only a warning, since a key can begin with a quote
		warnf("an argument begins with a single quote, which cmd.exe does not remove; use double quotes there")
	}
	return args
}
