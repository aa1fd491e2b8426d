package livecmd

import (
	"context"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/holder"
	"dlock/ui/tui"
)

// askingSource is the source of a live view with a holder command.
type askingSource struct {
	*cmdutil.AuditedInspector
	factory *cmdutil.Factory
}

func (s askingSource) AskHolders(ctx context.Context, holds []holder.Hold) []holder.Answer {
	return s.factory.AskHolders(ctx, s.Log, holds)
}

// withHolders makes a source a [tui.HolderAsker], if there is a command to ask.
func withHolders(f *cmdutil.Factory, s *cmdutil.AuditedInspector) tui.Source {
	if f.Settings.Holder == nil {
		return s
	}
	return askingSource{s, f}
}
