package store

import (
	"context"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Server is one server of a lock store. It is safe for concurrent use, and comparable. It may also be
// a [Listener], a [Streamer], a [Queuer], a [KeyWatcher] or a [Scripter].
type Server interface {
	// Describe identifies the server, without I/O.
	Describe() Description
	// Look polls the server. It always sends a query, so that the report shows whether it is reachable.
	Look(context.Context, Request) Report
	// Release sends one action of a plan, once. It takes effect only if the lock still matches the
	// action. [evidence.FailureOf] classifies the error.
	Release(context.Context, evidence.Action) (dialect.Effect, error)
}

// Description identifies a server.
type Description struct {
	// Name is short, and Addr has no credentials in it.
	Name, Addr string
	// Timeout is how long a reply may take.
	Timeout time.Duration
	// RepliedAt is when the last round trip succeeded, also within a request. It is zero if that is not known.
	RepliedAt time.Time
	// Missing marks a placeholder for a server that has not been found yet.
	Missing bool
	// Store is the kind of server. Only Redis servers form a quorum.
	Store dialect.Store
}

// Listener is a server that can send notifications of written keys.
type Listener interface {
	// Listen subscribes until ctx ends, and does not block. It sends a [Signal] to wake when there are
	// keys to pick. It returns nil if the server currently sends no notifications.
	Listen(ctx context.Context, wake chan<- struct{}) Notices
}

// NoticeMost is the maximum number of keys of one server whose notifications trigger a read.
const NoticeMost = 1000

// Notices are a [Listener]'s notifications. They only bring a read forward: polling confirms each
// change, and finds those that were not notified.
type Notices interface {
	// About replaces the keys of interest.
	About(keys []string)
	// Pick moves written keys into a set, until the set has most keys.
	Pick(most int, into map[string]struct{}) (more bool)
	// Count is the number of notifications received, unknown while the server sends none.
	Count() evidence.Maybe[int]
	// Endings returns the deletions, expiries and evictions that were received since the last call, oldest first.
	Endings() []evidence.KeyEnd
}

// Streamer is a server that may have more locks than fit into one report.
type Streamer interface {
	// Feed starts a search in batches of f.Limit.Names, until ctx ends. It skips the names in seen, which
	// all servers share, and adds the others.
	Feed(ctx context.Context, f Find, seen *NameSet) Feed
}

// Feed is a search that runs ahead of its reader.
type Feed interface {
	// Next returns the next batch. A report with an error has the unread names in Others.
	Next(context.Context) Report
	// End stops the search, and returns the names that were found but not delivered.
	End() []string
}

// Queuer is a server on which the queue of a lock outlives the lock, so that a free lock may be kept for a waiter.
type Queuer interface {
	// Queue returns the remaining waiters of the lock with that last reading, in queue order.
	Queue(ctx context.Context, was *evidence.Reading) []dialect.Waiter
	// Queues returns the waiters of these free locks, by key. Unreadable queues are left out.
	Queues(ctx context.Context, free []string) map[string]dialect.Queue
}

// Scripter is a server whose locks need scripts, which an ACL may deny.
type Scripter interface {
	Scripting(context.Context) evidence.Scripting
}
