package exportcmd

import (
	"context"
	"slices"
	"sync"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
)

// outageLog writes one line when no node of a deployment can be read, and one when that ends.
// The metrics show an outage too, but not its cause.
type outageLog struct {
	mu    sync.Mutex
	lines output.Queue // so that a blocked stderr does not stop the polls
}

// observer returns a function that passes one deployment's snapshots to next, and logs its outages.
func (l *outageLog) observer(d *cmdutil.Factory, next func(inspect.Snapshot)) func(inspect.Snapshot) {
	inOutage := false
	return func(s inspect.Snapshot) {
		next(s)
		switch {
		case !inOutage && allNodesFailed(s.Target):
			inOutage = true
			l.add(d, cmdutil.CompletenessOf(s).Message+d.NoNodeHint())
		case inOutage && s.Target.Up() > 0:
			inOutage = false
			l.add(d, "a node can be read again")
		}
	}
}

func allNodesFailed(t inspect.Target) bool {
	isPending := func(n inspect.NodeStatus) bool { return n.State == inspect.NodePending }
	return len(t.Nodes) > 0 && t.Up() == 0 && !slices.ContainsFunc(t.Nodes, isPending)
}

func (l *outageLog) add(d *cmdutil.Factory, line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines.Add(func() { d.Warnf("%s", line) })
}

// flush waits briefly for the last lines.
func (l *outageLog) flush(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines.Flush(ctx, true)
}
