package lockcmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"dlock/lockcore"
	"dlock/ui/cli/internal/procgroup"
)

// releaseRetryLimit is about as long as a planned failover takes.
const releaseRetryLimit = 5 * time.Second

// release releases the lock after the command has exited. It outlasts a short outage, after which other clients
// would wait for the whole TTL.
func (r *run) release(ctx context.Context) error {
	if r.lock.Valid() {
		r.Settings.Reconnect(ctx, r.locker.nodes)
	}
	err := r.lock.Release(ctx)
	_, isKept := errors.AsType[*lockcore.NotReleasedError](err)
	if !isKept || !r.isUndisturbed() {
		return err
	}

	err = r.awaitRelease(ctx)
	if errors.Is(err, lockcore.ErrLost) {
		return lockcore.ErrReleaseUnconfirmed
	}
	return err
}

// awaitRelease waits for the lock core's retries, until a signal asks dlock to end.
func (r *run) awaitRelease(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, releaseRetryLimit)
	defer cancel()
	result := make(chan error, 1)
	go func() { result <- r.lock.AwaitRelease(ctx) }()
	for {
		select {
		case err := <-result:
			return err
		case s := <-r.signals:
			recordInterrupt(r.Factory, s)
			if slices.Contains(procgroup.EndSignals, s) {
				cancel()
			}
		}
	}
}
