package cmdutil

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// redactingInspector removes secrets from all results, and writes the debug log.
type redactingInspector struct {
	Inspector
	redactor redactor
	// loginHint follows the error of a node that rejects the login.
	loginHint string
	debug     *slog.Logger
}

func (g *redactingInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := g.Inspector.Look(ctx)
	return g.redactAndLog("look", s, err), err
}

func (g *redactingInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	s, err := g.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		return emit(at, g.redactor.locks(locks))
	})
	return g.redactAndLog("stream", s, err), err
}

func (g *redactingInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := g.Inspector.Get(ctx, keys...)
	return g.redactAndLog("get", s, err), err
}

func (g *redactingInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	var kept inspect.LockTable[*inspect.Lock]
	return g.Inspector.Watch(ctx, func(s inspect.Snapshot) {
		locks := g.redactor.changedLocks(&kept, s.Locks)
		s.Locks = nil
		s = g.explainLogins(g.redactor.snapshot(s))
		s.Locks = locks
		emit(g.log("watch", s, nil))
	})
}

func (g *redactingInspector) Execute(ctx context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	r := g.redactor.result(g.Inspector.Execute(ctx, p, dryRun))
	g.debug.Debug("release", "key", string(text.Argument(p.ID.Key)),
		"outcome", r.Outcome, "dry_run", dryRun, "took", r.Took)
	return r
}

func (g *redactingInspector) Scripting(ctx context.Context, t inspect.Target) []inspect.NodeFinding {
	return g.redactor.snapshot(inspect.Snapshot{Findings: g.Inspector.Scripting(ctx, t)}).Findings
}

func (g *redactingInspector) redactAndLog(what string, s inspect.Snapshot, err error) inspect.Snapshot {
	return g.log(what, g.explainLogins(g.redactor.snapshot(s)), err)
}

// explainLogins points to a password's file if that is the likely cause of a node's error.
func (g *redactingInspector) explainLogins(s inspect.Snapshot) inspect.Snapshot {
	if g.loginHint == "" {
		return s
	}
	s.Target.Nodes = slices.Clone(s.Target.Nodes)
	for i := range s.Target.Nodes {
		n := &s.Target.Nodes[i]
		if n.RejectsLogin {
			n.Error += g.loginHint
		}
	}
	return s
}

func (g *redactingInspector) log(what string, s inspect.Snapshot, err error) inspect.Snapshot {
	if !g.debug.Enabled(context.Background(), slog.LevelDebug) {
		return s
	}
	g.debug.Debug(what, "seq", s.Seq, "locks", len(s.Locks),
		"complete", s.Complete, "error", g.redactor.Redact(ErrorText(err)))
	for _, n := range s.Target.Nodes {
		g.debug.Debug("node", "seq", s.Seq, "name", n.Name, "addr", n.Addr,
			"state", n.State, "error", n.Error, "rtt", n.RTT.Value, "commands", n.Commands)
	}
	return s
}
