// Package noquery keeps the program from asking the terminal anything when it
// starts. Import it for its effect alone.
//
// bubbletea asks the terminal for its background colour while packages are
// initialised, before main runs, and waits up to five seconds for the answer
// on a terminal that never gives one (many serial consoles, some multiplexers,
// most programs that only pretend to be a terminal). It does so even for a
// command that never draws a screen.
//
// Whether this package is initialised before bubbletea or after it depends on
// the module's path, so both orders are covered. Until this package has its
// turn, package early keeps a name in TERM for which the question is skipped.
// From then on lipgloss has been told the answer. The answer itself does not
// matter: the colours of the terminal interface are chosen to be readable on
// light and on dark.
package noquery

import (
	"github.com/charmbracelet/lipgloss"
	"github.com/muesli/termenv"

	"dlock/ui/tui/internal/noquery/early"
)

func init() {
	lipgloss.SetHasDarkBackground(true)
	early.Restore()
	// termenv has chosen its colours by the other name.
	termenv.DefaultOutput().Profile = termenv.EnvColorProfile()
}
