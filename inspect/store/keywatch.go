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

// KeyWatch serves one release.
type KeyWatch interface {
	// Begin fails if the server no longer watches the key. It writes nothing.
	Begin(context.Context) error
	// Release follows Begin, and is [Server.Release] unless its error is [ErrWritten] or [ErrWatchLost].
	Release(context.Context, evidence.Action) (dialect.Effect, error)
}

// The errors of a watched release that the server has not executed.
var (
	ErrWritten   = errors.New("the key was written while it was watched")
	ErrWatchLost = errors.New("the key is no longer watched")
)
