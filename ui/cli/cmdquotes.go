package cli

import (
	"runtime"
	"slices"
	"strings"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/text"
)

// checkCmdQuotes notices a line that was quoted for another shell and run in cmd.exe, which passes single quotes
// and comments on. The command would otherwise report that a lock is gone, or that nothing matches.
func (p *program) checkCmdQuotes(args []string) error {
	if runtime.GOOS != "windows" {
		return nil
	}
	if strings.HasSuffix(strings.Join(args, " "), text.NotForCmd) {
		return exit.Usagef("cmd.exe cannot read the quotes of this command; run it in the shell that its comment names")
	}
	dash := slices.Index(args, "--")
	if dash >= 0 {
		args = args[:dash]
	}
	// This is only a warning, since a key can begin with a quote.
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "'") }) {
		p.Warnf("an argument begins with a single quote, which cmd.exe does not remove; use double quotes there")
	}
	return nil
}
