package doctorcmd

import (
	"context"
	"slices"
	"strings"

	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// noTouchRule lets reads keep idle times. Servers before Redis 7.2 reject a line that has it.
const noTouchRule = "+client|no-touch"

// readEffects say what dlock's reads do to idle times, and why.
var readEffects = []struct {
	state     node.NoTouch
	verb, why string
}{
	{node.NoTouchAccepted, "keep", ""},
	{node.NoTouchDenied, "reset", ": the user lacks " + noTouchRule},
	{node.NoTouchRemoved, "reset", ": the server rejects CLIENT NO-TOUCH"},
	{node.NoTouchUnsafeVersion, "reset", ", unlike on Redis 7.4, 8.4+ or Valkey 8.1.4+"},
	{node.NoTouchInCluster, "reset", ", as on any cluster"},
}

// writeReadEffects has one line, unless the nodes differ.
func writeReadEffects(pg *output.Page, d diagnosis) {
	for _, effect := range readEffects {
		var names []string
		for i, details := range d.details {
			if details.noTouch == effect.state {
				names = append(names, d.Target.Nodes[i].Name)
			}
		}
		if len(names) > 0 {
			pg.Paragraph(2, text.Clean("Reads "+effect.verb+" idle times on "+strings.Join(names, " ")+effect.why+"."))
		}
	}
}

// needsNoTouchRule reports whether dlock would use that permission on all nodes of all deployments.
func needsNoTouchRule(ctx context.Context, f *cmdutil.Factory) bool {
	return !slices.ContainsFunc(f.Deployments(), func(d *cmdutil.Factory) bool { return !allHaveSafeNoTouch(ctx, d) })
}

// allHaveSafeNoTouch queries the nodes of one deployment. The lines of --acl must not depend on a server that the
// user has not named, nor wait for a login to a tunnel or a password manager.
func allHaveSafeNoTouch(ctx context.Context, f *cmdutil.Factory) bool {
	runsCommand := f.Settings.Tunnel != nil || f.Settings.From("password-command").Kind != settings.FromDefault
	if f.UsesDefaultNode() || runsCommand || f.Settings.OnCluster() {
		return false
	}
	nodes, err := f.Settings.Open(true)
	if err != nil {
		return false
	}
	defer node.CloseAll(nodes)
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n *node.Node) bool { return !hasSafeNoTouch(ctx, n) })
}

func hasSafeNoTouch(ctx context.Context, n *node.Node) bool {
	if n.Topology() == node.Sentinel {
		primaries, err := n.Primaries(ctx)
		if err != nil {
			return false
		}
		primary, err := n.Server(primaries[0].Addr)
		return err == nil && hasSafeNoTouch(ctx, primary)
	}
	state := n.CheckNoTouch(ctx)
	return state == node.NoTouchAccepted || state == node.NoTouchDenied
}
