// Package inspect lists, watches and releases the Redis locks of any library.
//
// Connect with [dlock/lockcore/node.OpenAll], and pass the nodes to [New]. Several nodes are the nodes of a Redlock.
//
//	nodes, err := node.OpenAll([]string{"redis://localhost:6379"}, node.Options{})
//	if err != nil {
//		return err
//	}
//	defer node.CloseAll(nodes)
//	inspector := inspect.New(nodes, inspect.Config{}) // scans lock:*; Match selects other keys
//
// To list the locks once, call [Inspector.Look], which scans for them. [Inspector.Get] reads known keys
// without a scan. Each [Lock] of the [Snapshot] has its holder, its remaining TTL, the nodes that store it,
// and its status. If no node replies, the error wraps [ErrNoNode].
//
//	snapshot, err := inspector.Look(ctx)
//	snapshot, err = inspector.Get(ctx, "lock:orders")
//
// To watch them, call [Inspector.Watch]. It delivers a snapshot for each refresh until its context ends.
//
//	err = inspector.Watch(ctx, func(snapshot inspect.Snapshot) { … })
//
// To release one, make a [Plan] for the token that was read, and pass it to [Inspector.Execute].
// A holder with another token keeps its lock, and the [Result] has each node's outcome.
//
//	plan, err := inspect.PlanRelease(*lock, lock.Owners[0].Token)
//	result := inspector.Execute(ctx, plan, false) // true is a dry run
//
// The examples are complete programs. What they and the manual show keeps working in the next
// release. The other names are for dlock itself, and may change.
//
// # What a lock is
//
// Package dialect knows how libraries write their locks; the inspector reads what
// a dialect needs, within bounds of number and bytes, and judges what it says.
// A lock may be a string, a hash, a set, a list or a sorted set, have one holder
// or several, consist of several keys, and have companions: queues, counters and
// signals that stand beside it. Companions and further keys are folded into
// their lock's row if their type fits their name. A queue that stands there
// without its lock for longer than a hand-over takes is a row of its own that is
// no lock (Lock.Companion).
//
// # Honesty
//
// A node that does not answer is unreachable, never free. A number that is
// not known is a zero [Maybe], never 0. A duration that is only a lower bound
// says so (Lock.HeldIsMinimum). Identity is (database, key bytes, token);
// never a row number, never the displayed text.
//
// Strings in these types that came from Redis (keys, tokens, owners, error
// texts) are raw bytes. Quote them, as with %q, before they reach a terminal.
package inspect
