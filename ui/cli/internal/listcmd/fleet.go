package listcmd

import (
	"cmp"
	"context"
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/document"
)

// ls and get for several deployments.

// snapshotAll asks all deployments at once. A part whose end is not nil has no locks.
func snapshotAll(ctx context.Context, f *cmdutil.Factory, look func(i int) (inspect.Snapshot, error)) (parts []document.Part, ends []error) {
	parts = make([]document.Part, len(f.Fleet))
	return parts, f.ForEach(func(i int, d *cmdutil.Factory) error {
		s, err := look(i)
		if err = cmdutil.SnapshotError(ctx, s, err); err != nil {
			s.Locks, s.Complete = nil, false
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
		return endLists(ctx, f, all, f.ForEach(func(i int, _ *cmdutil.Factory) error { return all[i].ls(ctx, in[i], false, failOn) }))
	}
	parts, ends := snapshotAll(ctx, f, func(i int) (inspect.Snapshot, error) { return in[i].Look(ctx) })
	if slices.Contains(ends, nil) {
		if err := printParts(f, parts); err != nil {
			return err
		}
	}
	for i, d := range all {
		if s := parts[i].Snapshot; ends[i] == nil {
			d.noteMatches(s.Locks)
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

// printParts prints one document, or one table with a column for the deployment.
func printParts(f *cmdutil.Factory, parts []document.Part) error {
	if f.Format == "json" {
		return document.WriteParts(f.Stdout, parts)
	}
	pg := f.NewPage(f.Stdout)
	pg.LocksOfDeployments(parts, f.Format == "wide")
	return pg.Print(f.Stdout)
}

// getAll prints the locks of each deployment that has them. A key is missing only if
// no deployment has it.
func getAll(ctx context.Context, f *cmdutil.Factory, in cmdutil.Connections, keys []string, release bool) error {
	parts, ends := snapshotAll(ctx, f, func(i int) (inspect.Snapshot, error) { return in[i].Get(ctx, keys...) })
	if !slices.Contains(ends, nil) {
		return f.ReportAll(ctx, ends)
	}
	missing, found, pg := slices.Clone(keys), slices.Clone(parts), f.NewPage(f.Stdout)
	var err error
	for i, d := range f.Fleet {
		locks, absent := sortOut(parts[i].Snapshot, keys)
		found[i].Locks = locks
		missing = slices.DeleteFunc(missing, func(key string) bool { return !slices.Contains(absent, key) })
		if f.Format == "jsonl" {
			err = cmp.Or(err, document.WriteLocks(pg, found[i]))
		} else if f.Format == "text" && len(locks) > 0 {
			pg.DeploymentHeading(d.Deployment)
			describeFound(pg, parts[i].Snapshot, locks, release)
		}
	}
	if f.Format == "json" {
		err = document.WriteParts(pg, found)
	}
	if err := cmp.Or(err, pg.Print(f.Stdout)); err != nil {
		return err
	}
	for i, d := range f.Fleet {
		if ends[i] == nil {
			ends[i] = endGet(d, parts[i].Snapshot, found[i].Locks, missing, d.WholeKeys(ctx, in[i], parts[i].Snapshot, missing))
		}
	}
	return f.ReportAll(ctx, ends)
}
