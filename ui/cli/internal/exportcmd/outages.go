package exportcmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
)

// outageLog writes one line when no node of a deployment can be read, and one when that ends.
// The metrics show an outage too, but not its cause.
type outageLog struct {
	deployment *cmdutil.Factory
	inOutage   bool
}

func (l *outageLog) observe(s inspect.Snapshot) {
	d := l.deployment
	switch {
	case !l.inOutage && allNodesFailed(s.Target):
		l.inOutage = true
		d.Warnf("%s", cmdutil.CompletenessOf(s).Message+d.NoNodeHint())
	case l.inOutage && s.Target.Up() > 0:
		l.inOutage = false
		d.Warnf("a node can be read again")
	}
}

func allNodesFailed(t inspect.Target) bool {
	isPending := func(n inspect.NodeStatus) bool { return n.State == inspect.NodePending }
	return len(t.Nodes) > 0 && t.Up() == 0 && !slices.ContainsFunc(t.Nodes, isPending)
}
