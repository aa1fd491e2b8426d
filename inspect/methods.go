package inspect

import (
	"context"

	"dlock/inspect/internal/poll"
)

// Inspector reads and releases the locks of one deployment, and is safe for concurrent use. [New] and [Open]
// return one. Its methods other than Look, Get, Watch and Execute are for dlock itself.
type Inspector struct{ *poll.Inspector } // not an alias, of which go doc shows no methods

// Look scans all nodes for Config.Match, and returns one snapshot of the locks that it finds. Each command is
// bounded by its node's timeout, and the whole scan only by ctx.
//
// The error wraps [ErrNoNode] if no node replied, or is that of ctx; the Snapshot has what is known in either
// case. If only some nodes fail, or a node denies access, there is no error: Snapshot.Target has each node's state.
func (i *Inspector) Look(ctx context.Context) (Snapshot, error) { return i.Inspector.Look(ctx) }

// Get reads these keys, and never scans. A key that no node has is returned as a [Lock] that is Expired, or
// Unknown if unreachable nodes could change the verdict. While a Watch runs, the result includes the lock's
// history. Errors are as for [Inspector.Look].
func (i *Inspector) Get(ctx context.Context, keys ...string) (Snapshot, error) {
	return i.Inspector.Get(ctx, keys...)
}

// Watch polls once per Config.Interval, and calls emit with each Snapshot. emit is called from one goroutine, and
// the next poll waits for it. A node that hangs or is down does not delay the others, and is tried again.
//
// Watch returns the error of ctx as soon as that ends, or [ErrWatching] if this Inspector already has a Watch.
func (i *Inspector) Watch(ctx context.Context, emit func(Snapshot)) error {
	return i.Inspector.Watch(ctx, emit)
}

// Execute sends a [Plan] to the nodes, unless dryRun is set. Each node removes the hold only if it still has the
// plan's token. Execute then reads the key for a short while, and the [Result] says what each node did and whether
// the lock stays free. To release many locks, call it concurrently.
//
// Canceling ctx stops it before the first command. A release that has begun is carried out on all nodes.
func (i *Inspector) Execute(ctx context.Context, p Plan, dryRun bool) Result {
	return i.Inspector.Execute(ctx, p, dryRun)
}
