package poll

import (
	"cmp"
	"context"
	"slices"

	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// partialScan is the cursor of a scan that was canceled. Found returns the key names that the scan had found by then.
type partialScan interface{ Found() []string }

// lookBeyondCancel is a Look whose scan ends with ctx, but whose reads go on for up to Config.ReadAfterCancel.
func (in *inspection) lookBeyondCancel(ctx context.Context) (judge.Snapshot, error) {
	in.scanContext = ctx
	reading, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() {
		_ = store.Sleep(reading, in.inspector.config.ReadAfterCancel)
		cancel()
	})
	defer stop()
	s, err := in.look(reading)
	s.Complete = s.Complete && ctx.Err() == nil
	return s, cmp.Or(ctx.Err(), err)
}

func (in *inspection) isScanCanceled() bool {
	return in.scanContext != nil && in.scanContext.Err() != nil
}

// request sends q to a server. If in.scanContext ends during the scan, a second request, under ctx, reads the keys that
// the scan has found so far.
func (in *inspection) request(ctx context.Context, server store.Server, q store.Request) store.Report {
	if in.scanContext == nil || q.Find == nil {
		return server.Look(ctx, q)
	}
	scan := server.Look(in.scanContext, q)
	if scan.Err == nil || scan.Progress == nil || !in.isScanCanceled() {
		return scan
	}
	partial, ok := scan.Progress.Cursor.(partialScan)
	if !ok {
		return scan
	}
	found, others := q.Find.Sort(partial.Found())
	q.About = slices.Concat(found, q.About)
	q.Find = nil
	read := server.Look(ctx, q)
	read.Progress = scan.Progress
	read.Others = others
	return read
}
