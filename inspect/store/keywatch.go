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
	// WatchList is WatchKey for several keys, with one connection.
	WatchList(ctx context.Context, keys []string) (ListWatch, error)
	// MaxWatches is how many watches of either kind the server can have at a time, or 0 for no limit.
	MaxWatches() int
	// FreeConnections is how many more clients the server accepts.
	FreeConnections(context.Context) evidence.Maybe[int]
}

// KeyWatch serves one release. It can be checked until Begin.
type KeyWatch interface {
	ListWatch
	// Begin fails if the server no longer watches the key. It writes nothing.
	Begin(context.Context) error
	// Release follows Begin, and is [Server.Release] unless its error is [ErrWritten] or [ErrWatchLost].
	Release(context.Context, evidence.Action) (dialect.Effect, error)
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

// OneSlotError is the error of [KeyWatcher.WatchList] if one connection may watch only the keys of one hash slot.
type OneSlotError struct {
	Failure error
	SlotOf  func(key string) int
}

func (e *OneSlotError) Error() string { return e.Failure.Error() }
func (e *OneSlotError) Unwrap() error { return e.Failure }
