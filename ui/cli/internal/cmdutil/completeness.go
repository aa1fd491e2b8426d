package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

// Completeness describes what a snapshot lacks, and the exit code for that. The zero value
// means that nothing is missing.
type Completeness struct {
	Code    int
	Message string
}

// CompletenessOf checks a finished snapshot for nodes and keys that could not be read.
func CompletenessOf(s inspect.Snapshot) Completeness {
	var parts []string
	// A server that refuses us is not the same as no server.
	refused := slices.ContainsFunc(s.Findings, func(f inspect.NodeFinding) bool {
		return f.ID == evidence.FindingNotServing
	})
	for _, n := range s.Target.Nodes {
		refused = refused || n.State == inspect.NodeDenied
		if NodeIncomplete(n) {
			parts = append(parts, nodeProblem(n))
		}
	}

	isLoneShard := func(f inspect.NodeFinding) bool { return f.ID == evidence.FindingClusterShard }
	if len(parts) > 0 && slices.ContainsFunc(s.Findings, isLoneShard) {
		parts = append(parts, evidence.ReachOtherShards)
	}

	repliesLate := func(n inspect.NodeStatus) bool { return n.RepliesLate }
	switch {
	case s.Target.Up() == 0 && refused && len(s.Target.Nodes) == 1:
		return Completeness{exit.Refused, "cannot read this node: " + strings.Join(parts, "; ")}
	case s.Target.Up() == 0 && refused:
		return Completeness{exit.Refused, "cannot read any node: " + strings.Join(parts, "; ")}
	case s.Target.Up() == 0 && slices.ContainsFunc(s.Target.Nodes, repliesLate):
		return Completeness{
			exit.NoNode,
			"no node reachable: " + strings.Join(parts, "; ") + "; if the server is only slow, raise --timeout",
		}
	case s.Target.Up() == 0:
		return Completeness{exit.NoNode, "no node reachable: " + strings.Join(parts, "; ")}
	case len(parts) > 0:
		return Completeness{exit.Incomplete, "incomplete: " + strings.Join(parts, "; ")}
	case s.Scan.Cut:
		return Completeness{
			exit.Incomplete,
			"incomplete: the scan stopped after " + output.Count(int(s.Scan.Keys), "key") + "; use a narrower glob",
		}
	case !s.Complete:
		return Completeness{exit.Incomplete, "incomplete: some keys could not be read"}
	}
	return Completeness{}
}

// NodeIncomplete reports whether locks of a node may be missing from a snapshot.
func NodeIncomplete(n inspect.NodeStatus) bool { return !n.Up() || n.Partial != "" }

func nodeProblem(n inspect.NodeStatus) string {
	reason := n.Error
	if n.Up() {
		reason = n.Partial
	}
	reason = cmp.Or(reason, "no reply")
	return string(text.Clean(n.Name) + " (" + text.Clean(n.Addr) + ") " + text.CleanMax(WithOptionHint(reason), 300))
}

// WithOptionHint rewords a connection error with the option that would fix it. The lock core
// cannot name options, since libraries use it too.
func WithOptionHint(reason string) string {
	for _, one := range []struct{ says, give string }{
		{"specify its CA file", "specify its CA file with --cacert"},
		{"specify the correct server name", "specify the correct server name with --sni"},
		{"the server requires a client certificate", "the server requires a client certificate; use --cert and --key"},
		{"sentinel lookup: AUTH: password required (NOAUTH)", "sentinel lookup: AUTH: password required (NOAUTH); set DLOCK_SENTINEL_PASSWORD"},
		{"AUTH: password required (NOAUTH)", "AUTH: password required (NOAUTH); set DLOCK_PASSWORD, or add --askpass"},
		{"may require TLS, or may not be Redis)", "may require TLS, or may not be Redis); for TLS, add --tls"},
	} {
		if before, ok := strings.CutSuffix(reason, one.says); ok {
			return before + one.give
		}
	}
	return reason
}

// Err returns the command's result: nil if the snapshot is complete.
func (s Completeness) Err() error {
	if s.Code == exit.OK {
		return nil
	}
	return exit.Errorf(s.Code, "%s", s.Message)
}

// SnapshotError turns the result of a query into the command's error. It returns nil if there
// is something to print.
func SnapshotError(ctx context.Context, s inspect.Snapshot, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err == nil && s.Target.Up() > 0 {
		return nil
	}
	if err == nil || errors.Is(err, inspect.ErrNoNode) {
		if gap := CompletenessOf(s); len(s.Target.Nodes) > 0 && gap.Code != exit.OK {
			return gap.Err()
		}
		return exit.Errorf(exit.NoNode, "no node reachable")
	}
	if end, worded := errors.AsType[*exit.Error](err); worded {
		return end
	}
	return exit.Errorf(exit.Failure, "%s", text.Clean(err.Error()))
}
