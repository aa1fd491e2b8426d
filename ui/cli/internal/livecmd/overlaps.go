package livecmd

import (
	"context"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/cmdutil"
)

// overlapSaver passes a risk of two holders on to the user's other commands, which start too late to see it.
type overlapSaver struct {
	cmdutil.Inspector
	state *agecache.Cache
}

// withSavedOverlaps must wrap the samples, since some overlaps show only in a trace. A demo saves none.
func withSavedOverlaps(s *liveSource, in cmdutil.Inspector) cmdutil.Inspector {
	if s.urls != nil || s.nodes == nil || s.nodes.State == nil {
		return in
	}
	return overlapSaver{Inspector: in, state: s.nodes.State}
}

func (o overlapSaver) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	shown := o.state.ShownOverlaps()
	return o.Inspector.Watch(ctx, func(s inspect.Snapshot) {
		emit(s)
		_ = shown.Save(s) // an unwritable folder costs only the note of those commands
	})
}
