// Package locklog logs the events of a Locker with log/slog.
//
//	locker, err := lockcore.Open(urls, lockcore.WithObserver(locklog.Observer(logger)))
//
// No record has a password, or a token, with which a reader could release the lock.
//
// Each record has the attribute "lock" or "node", and a failure has "reason". The messages and their
// other attributes are:
//
//	lock acquired, lock not acquired             waited, attempts
//	lock renewed, lock not renewed               took
//	lock released, lock lost                     held, unless the release found the loss
//	lock detached                                held
//	lock attempt rejected, lock release failed
//	lock node failed, lock node returned         once for each outage of a node
//
// "lock released" means that the program gave up the lock, so "lock release failed" or "lock lost"
// can follow it. These three, "lock detached" and the records of nodes are written in the background,
// and can be missing if the program exits at once. ReleaseToken writes no record.
package locklog

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"dlock/lockcore"
)

// Observer logs to logger; nil means slog's default logger at the time of each record.
// Renewals and single attempts have the level debug. Grants, releases and a lock that
// another client holds have info, node failures have warn, and a lost lock has error.
func Observer(logger *slog.Logger) lockcore.Observer {
	log := func(level slog.Level, message string, subject slog.Attr, err error, more ...slog.Attr) {
		to := cmp.Or(logger, slog.Default())
		ctx := context.Background()
		if !to.Enabled(ctx, level) {
			return
		}
		attrs := append([]slog.Attr{subject}, more...)
		if err != nil {
			// The text alone: the error's fields have the holder's token, and a handler may print them.
			attrs = append(attrs, slog.String("reason", err.Error()))
		}
		to.LogAttrs(ctx, level, message, attrs...)
	}

	return lockcore.Observer{
		Refused: func(resource string, reason error) {
			log(slog.LevelDebug, "lock attempt rejected", lock(resource), reason)
		},
		Acquired: func(a lockcore.Acquisition) {
			level := slog.LevelInfo
			message := "lock acquired"
			if a.Err != nil {
				level = levelOf(a.Err, slog.LevelInfo)
				message = "lock not acquired"
			}
			log(level, message, lock(a.Resource), a.Err, slog.Duration("waited", a.Waited), slog.Int("attempts", a.Attempts))
		},
		Renewed: func(resource string, took time.Duration, err error) {
			level := slog.LevelDebug
			message := "lock renewed"
			if err != nil {
				message = "lock not renewed"
			}
			// A canceled renewal matches ErrNoQuorum too, however healthy the nodes are.
			if err != nil && !errors.Is(err, context.Canceled) {
				level = levelOf(err, slog.LevelDebug)
			}
			log(level, message, lock(resource), err, slog.Duration("took", took))
		},
		Ended: func(resource string, held time.Duration, cause error) {
			level := slog.LevelError
			message := "lock lost"
			switch {
			case errors.Is(cause, lockcore.ErrReleased):
				level = slog.LevelInfo
				message = "lock released"
				cause = nil
			case errors.Is(cause, lockcore.ErrDetached):
				level = slog.LevelInfo
				message = "lock detached"
				cause = nil
			case isEndedByProgram(cause):
				level = slog.LevelWarn
			}
			log(level, message, lock(resource), cause, slog.Duration("held", held))
		},
		ReleaseFailed: func(resource string, err error) {
			level := slog.LevelWarn
			message := "lock release failed"
			if errors.Is(err, lockcore.ErrLost) {
				level = slog.LevelError
				message = "lock lost"
			}
			log(level, message, lock(resource), err)
		},
		NodeFailed: func(failure lockcore.NodeError) {
			log(slog.LevelWarn, "lock node failed", slog.String("node", failure.Node), failure)
		},
		NodeReturned: func(node string) {
			log(slog.LevelInfo, "lock node returned", slog.String("node", node), nil)
		},
	}
}

func lock(resource string) slog.Attr { return slog.String("lock", resource) }

func isEndedByProgram(cause error) bool {
	lost, ok := errors.AsType[*lockcore.LostError](cause)
	return ok && (lost.Reason == lockcore.LossClosed || lost.Reason == lockcore.LossMaxHold)
}

// levelOf is calm for a failure that healthy programs have or that gets a record of its own.
func levelOf(err error, calm slog.Level) slog.Level {
	usualErrors := []error{
		lockcore.ErrNotAcquired, lockcore.ErrReleased, lockcore.ErrDetached, lockcore.ErrLost, lockcore.ErrClosed,
		context.Canceled,
	}
	for _, usual := range usualErrors {
		if errors.Is(err, usual) && !errors.Is(err, lockcore.ErrNoQuorum) {
			return calm
		}
	}
	return slog.LevelWarn
}
