package listcmd

import (
	"cmp"
	"context"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
)

// maxInMemory is up to how many locks ls has all in memory at once, at 3 KB each.
const maxInMemory = 20_000

// longList takes locks as they come, keeps only what is to be printed of them, and prints
// that in the order of a snapshot.
type longList interface {
	Add(at time.Time, locks []*inspect.Lock)
	Print(s inspect.Snapshot) error
}

// lsMany streams a list that is too large for one snapshot; begun is the snapshot that showed that.
func (r *lister) lsMany(
	ctx context.Context, in cmdutil.Inspector, begun inspect.Snapshot, counts *listCounts,
) (inspect.Snapshot, error) {
	var list longList = output.NewLongTable(r.NewPage(r.Stdout), r.Stdout, begun.Target, r.Format == "wide")
	if r.Format == "json" {
		long := document.NewLong(r.Stdout)
		defer long.Close()
		list = long
	}
	s, err := in.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		counts.add(inspect.Snapshot{At: at, Locks: locks, Scan: begun.Scan})
		r.recordMatches(locks)
		list.Add(at, locks)
		return nil
	})
	if ctx.Err() != nil && counts.listed > 0 && len(s.Target.Nodes) > 0 {
		s.Complete = false
		return s, cmp.Or(list.Print(s), interruptedList())
	}
	if err := cmdutil.SnapshotError(ctx, s, err); err != nil {
		return s, err
	}
	return s, list.Print(s)
}
