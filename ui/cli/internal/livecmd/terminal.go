package livecmd

import (
	"runtime"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// RequireTerminal returns a usage error unless stdin and stdout are a terminal that can show a live view.
func RequireTerminal(f *cmdutil.Factory, instead string) error {
	_, writesToTerminal := f.Terminal(f.Stdout)
	if !writesToTerminal {
		return exit.Usagef("stdout is not a terminal; %s", instead)
	}
	_, readsFromTerminal := f.Terminal(f.Stdin)
	if !readsFromTerminal {
		return exit.Usagef("stdin is not a terminal; %s", instead)
	}
	return requireCursor(f)
}

// requireCursor refuses to start a live view on a terminal that, according to TERM, cannot move its
// cursor. Windows sets no TERM and needs none.
func requireCursor(f *cmdutil.Factory) error {
	name := f.Env["TERM"]
	switch {
	case name == "dumb":
		return exit.Usagef("this terminal cannot show the live view (TERM=dumb); use dlock ls for a list")
	case name == "" && runtime.GOOS != "windows":
		return exit.Usagef("TERM is not set, so the terminal type is unknown; use dlock ls for a list, or set TERM")
	}
	return nil
}
