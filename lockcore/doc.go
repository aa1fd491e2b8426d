// Package lockcore takes, keeps and releases distributed locks in Redis: on
// one server, or on several independent ones that vote (Redlock), or on what
// Sentinel or a Cluster make look like one.
//
//	locker, err := lockcore.Open([]string{"redis://10.0.0.1", "redis://10.0.0.2", "redis://10.0.0.3"})
//	…
//	defer locker.Close()
//	err = locker.Do(ctx, "orders:42", func(ctx context.Context, fence int64) error {
//		return save(ctx, order, fence) // ctx ends with the lock, too
//	}) // errors.Is(err, lockcore.ErrNotAcquired), ErrNoQuorum, ErrLost, …
//
// [WithoutWait] and [WithMinHold] make that the guard of a cron job. [Locker.DoAll] takes
// several locks, [Locker.Lead] runs an election, and [Locker.Holder] tells who holds a
// lock. [Locker.Acquire] is for a lock that outlives one function.
//
// # What it does
//
// Taking a lock is one Lua script per node, sent to all nodes at once. The
// script sets the key only if it is free, with a unique [Token] and a time to
// live, in one atomic step, and counts up the resource's fencing token. A
// quorum of the configured nodes must agree, each within the node timeout; a
// single Redis is a quorum of one and takes the same path. The lock is
// then valid for
//
//	TTL − (time since before the request was sent) − (1 % of the TTL + 2 ms)
//
// and if that is not positive, or no quorum agrees, whatever was taken is
// given back on every node. The other steps compare first and act only on
// their own token.
//
// Whoever is refused and waits is queued on the nodes by the refusal itself,
// and the release hands the lock to whoever has waited longest: one round trip
// from the release to the next holder, first come, first served, and about two
// commands a grant and node however many wait. Asking again is only the safety
// net, for holders that die and for messages that are lost. With a TTL above 10 s the
// next holder takes one more round trip to claim the lock, so that a waiter which has
// frozen blocks it only for seconds.
//
// A watchdog renews a held lock at about a third of its TTL until it is
// released, lost, or held for as long as [WithMaxHold] allows. The end of a
// lock is told once, by [Lock.Context] and [Lock.Done], with its cause. Work that
// belongs to a request takes [Lock.Within], whose context ends with the request, too.
//
// Each grant carries a fencing token that is larger than that of every earlier
// grant of the resource (see [Lock.Fence]), whichever nodes fail and come back.
// A node that comes back without its data, or from a restart that may have
// cost it the last of it, does not vote until every lock it may have forgotten
// is over. This needs others that remember: see below for all nodes that are emptied
// at once. A single server, also behind Sentinel, grants no lock for the longest TTL, at most
// 30 s, after a restart or a failover that may have lost some. Holders whose leases are valid put their
// keys back meanwhile, and go on. A Locker keeps one more connection to it, so that they learn of a restart,
// or of a key that is gone, at once. A primary of a cluster grants no lock in its first 30 s.
//
// Concurrent callers share round trips: what is to be sent to a node while
// other requests are on their way goes out in one pipeline. Hooks of go-redis, such as
// those that trace, see the values of the caller's context, in a pipeline those of
// the first caller that has any.
//
// A client in any language that does SET key value NX PX ttl on the same key
// excludes this package's locks and is excluded by them. It does not see the
// queue; where such clients are about, some releases leave the lock free for them
// for a moment.
//
// # Where to read the code
//
//   - Redlock's four steps: Locker.acquire in acquire.go.
//   - SET NX PX: script/README.md, which explains the Lua scripts.
//   - The release, a compare-and-delete: script/own.lua and script/release.lua, sent by release.go
//     and repeated by release_retry.go.
//   - The quorum and the validity: quorum.go. acquire_rounds.go collects the replies as they arrive.
//   - The watchdog: watchdog.go, watchdog_refill.go, and Lock.extendRound in lock.go.
//   - Fencing tokens: fencing.go.
//   - Waiting: queue.go and queue_handover.go. Retries: acquire_retry.go.
//   - Restarted nodes: restart_detection.go, quarantine.go, quarantine_admission.go and recovery.go;
//     single.go for a single server, and cluster_quarantine.go for a cluster.
//
// docs/internals/protocol.md explains why each step is safe.
//
// # Errors
//
// Acquire and TryAcquire return a [NotAcquiredError], a [NoQuorumError], or an error
// that is [ErrExpiredDuringAcquire] or [ErrClosed]; what their context ended with
// is joined to it, or stands alone if nothing was sent or a quorum had granted. The error of any
// call that its context cuts short matches both ctx.Err() and context.Cause(ctx). So
// context.DeadlineExceeded means the caller's own deadline; a node that did not answer
// in time is found as node.ErrTimeout. Lost locks have a [LostError], releases that
// reached too few nodes a [NotReleasedError]. All are found by errors.Is with the
// variables below and by errors.As with a pointer to the type; any other error says
// what is wrong with an argument. Texts are one line and may hold bytes from Redis, but
// none of a node's credentials.
//
// # What is stored
//
// The lock on "orders:42" is the string key lock:orders:42. Its value is a
// [Token]:
//
//	6f1c1e1e-0d3c-8003-9a57-2f6a2f0c9b11/1796118050123456/web-3:4711
//
// A resource may have any name, but none that would be one of the keys below:
// node, or one such as queue:{lock:a}. queue:emails is an ordinary name.
//
// Beside it stand lock:fence:{…}, lock:queue:{…} and lock:wait:{…} (see
// [Companion]), and a marker once per node (see [NodeKey] and [SingleMarkerKey]).
// What belongs to a resource that
// nobody uses any more disappears by itself, after an hour at most (see [WithFenceRetention]).
//
// # What it does not promise
//
// A lock of this kind is a lease. A holder that is paused after it has checked
// that it holds the lock, and before it acts, can act while somebody else
// holds it; only the storage that it writes to can refuse such a write, by the
// fencing token (package lockcore/fence does it for SQL databases). The same
// holds for a node whose clock jumps ahead or that evicts a lock: enough of
// these at once give the lock to two. A Cluster can grant a lock again
// after a failover ([WithReplicas] makes it less likely).
//
// Nodes that all lose their data at once, as by FLUSHALL on each of them, look like a
// new deployment to a client that has just been started, and a single server that is
// flushed does to every client: they grant locks at once, while a holder from before takes its own to
// be valid until it is renewed next, which is a third of the TTL at most, or without
// a watchdog until its time is over. A client that was already running waits only 12 s,
// since no node can show it the longer locks. Before nodes are emptied, stop what uses
// locks. After an accident, stop all clients too, and start none until the longest TTL in
// use has passed. What a holder from before writes is refused by storage that checks the
// fencing token.
//
// # When to use something else
//
//   - Work that ends in one database: a row lock (SELECT … FOR UPDATE) or a
//     version column there needs no second system and cannot be outlived.
//   - One Redis is the fastest and right for locks that save work rather than
//     data: if it dies, so does the lock.
//   - Several independent Redis servers keep the lock through the loss of a
//     minority, for a little more time per lock and sane clocks.
//   - If two holders must never happen and the storage cannot check a fencing
//     token, no lease in any system helps; if it only must not happen through
//     clocks and failovers, use a consensus store such as etcd or ZooKeeper.
package lockcore
