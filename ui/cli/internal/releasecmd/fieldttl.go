package releasecmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
)

// warnOfUnreadFieldTTLs is for a release that requires a hash to have no TTL. A refusal would lock out
// every user whose ACL was written before Redis 7.4, although few locks have a TTL on a field.
func warnOfUnreadFieldTTLs(f *cmdutil.Factory, t inspect.Target, attempts []attempt) {
	isDenied := slices.ContainsFunc(t.Nodes, func(n inspect.NodeStatus) bool {
		return slices.Contains(n.Denied, "HPTTL")
	})
	needsIt := slices.ContainsFunc(attempts, func(a attempt) bool {
		return planned(a) && a.Plan.NoExpiry && a.Before.Type == "hash"
	})
	if isDenied && needsIt {
		f.Warnf("HPTTL is denied, so a hash whose fields have a TTL counts as having none; grant this user +hpttl")
	}
}
