package harness

import (
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// Terminals says which of a command's streams are terminals.
type Terminals struct{ In, Out, Err bool }

// Typed has the streams of a command without a pipe or a redirection.
var Typed = Terminals{In: true, Out: true, Err: true}

// RunOn is [Site.Run] with terminals, which are wide enough not to wrap a message.
func (s *Site) RunOn(terminals Terminals, args ...string) Result {
	var out, errs strings.Builder
	in := strings.NewReader("")
	p := NewProgram(append(s.Env(), "TERM=xterm", "NO_COLOR=1"), in, &out, &errs)
	isTerminal := map[any]bool{in: terminals.In, &out: terminals.Out, &errs: terminals.Err}
	p.Terminal = func(stream any) (int, bool) { return 300, isTerminal[stream] }
	code := p.Main(s.T.Context(), args)
	return Result{Code: code, Out: ansi.Strip(out.String()), Err: ansi.Strip(errs.String())}
}
