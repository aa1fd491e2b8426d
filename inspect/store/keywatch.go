package store

import (
	"context"
	"errors"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// KeyWatcher is a server that can make a release depend on a key not having been written.
type KeyWatcher interface {
	// WatchKey watches a key until ctx ends. [evidence.FailureOf] classifies the error.
	WatchKey(ctx context.Context, key string) (KeyWatch, error)
}

// KeyWatch serves one release. If it is also a [ListWatch], it can be checked until Begin.
type KeyWatch interface {
	// Begin fails if the server no longer watches the key. It writes nothing.
	Begin(context.Context) error
	// Release follows Begin, and is [Server.Release] unless its error is [ErrWritten] or [ErrWatchLost].
	Release(context.Context, evidence.Action) (dialect.Effect, error)
}

// ListWatcher is a [KeyWatcher] that can also watch many keys with one connection.
type ListWatcher interface {
	// MaxWatches is how many watches of either kind the server can have at a time, or 0 for no limit.
	MaxWatches() int
	// WatchList is [KeyWatcher.WatchKey] for several keys.
	WatchList(ctx context.Context, keys []string) (ListWatch, error)
}

// ConnectionCounter is a server that can tell how many more clients it accepts.
type ConnectionCounter interface {
	FreeConnections(context.Context) evidence.Maybe[int]
}

// ListWatch shows that one of its keys was written, but not which.
type ListWatch interface {
	// Check covers the time since the watch began or was last checked. Its error is [ErrWritten] or [ErrWatchLost].
	Check(context.Context) error
}

// The errors of a watched release that the server has not executed.
var (
	ErrWritten   = errors.New("the key was written while it was watched")
	ErrWatchLost = errors.New("the key is no longer watched")
)

// ErrDemoted is in the error of a release, watched or not, that a former primary has rejected without executing it.
// Further requests go to the new primary.
var ErrDemoted = errors.New("the server has become a replica")
