package listcmd

import (
	"cmp"
	"context"
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
)

// snapshotAll asks all deployments at once. A part whose end is not nil has no locks, unless ctx has ended.
func snapshotAll(
	ctx context.Context, f *cmdutil.Factory, look func(i int) (inspect.Snapshot, error),
) (parts []document.Part, ends []error) {
	parts = make([]document.Part, len(f.Deployments()))
	return parts, f.ForEach(func(i int, d *cmdutil.Factory) error {
		s, err := look(i)
		if err = cmdutil.SnapshotError(ctx, s, err); err != nil {
			s.Complete = false
		}
		if err != nil && ctx.Err() == nil {
			s.Locks = nil
		}
		parts[i] = document.Part{Deployment: d.Deployment, Snapshot: s}
		return err
	})
}

func lsAll(ctx context.Context, f *cmdutil.Factory, all []*lister, in cmdutil.Connections, failOn []string) error {
	switch f.Format {
	case "keys":
		return exit.Usagef("-o keys cannot show which deployment a key is in; use -o jsonl, or select one deployment")
	case "jsonl":
		return endLists(ctx, f, all, f.ForEach(func(i int, _ *cmdutil.Factory) error {
			return all[i].ls(ctx, in[i], false, failOn)
		}))
	}
	parts, ends := snapshotAll(ctx, f, func(i int) (inspect.Snapshot, error) { return in[i].Look(ctx) })
	if ctx.Err() != nil {
		return printInterrupted(ctx, f, false, parts...)
	}
	if slices.Contains(ends, nil) {
		if err := printLocks(f, false, parts...); err != nil {
			return err
		}
	}
	for i, d := range all {
		if s := parts[i].Snapshot; ends[i] == nil {
			d.recordMatches(s.Locks)
			ends[i] = d.endList(s, newListCounts(failOn).add(s))
		}
	}
	return endLists(ctx, f, all, ends)
}

// endLists ends the lists of all deployments. Only a check that is green can mislead by a mistyped glob.
func endLists(ctx context.Context, f *cmdutil.Factory, all []*lister, ends []error) error {
	if cmp.Or(ends...) == nil {
		warnUnmatchedAnywhere(f, all)
	}
	return f.ReportAll(ctx, ends)
}
