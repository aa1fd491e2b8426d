package poll

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

const (
	// keysAtOnce is how many keys a server is asked to watch concurrently. A server serves all connections in turn,
	// so with more keys each reply would take as long as the whole list, and time out.
	keysAtOnce = 2000
	// watchRetries is how often a watch is tried again after a transient failure, if the server has already accepted
	// another watch. A server that has accepted none may be down, and gets only one retry.
	watchRetries = 3
)

// watchRequest is a connection that a guard needs to one server.
type watchRequest struct {
	keys []string
	open func() error // starts the watch; on success it also stores the watch in the guard
	err  error        // of the last call of open
}

// stateReport receives the state of a key's watch on one server.
type stateReport func(key string, state judge.WatchState)

// watchOpener opens the connections of one guard, concurrently for all servers.
type watchOpener struct {
	inspector *Inspector
	complete  atomic.Int64 // counts the servers that have accepted all their watches
}

func (o *watchOpener) open(ctx context.Context, server store.Server, requests []*watchRequest, report stateReport) {
	if len(requests) == 0 {
		return
	}
	skipsRetry := func(timeout error, accepted bool) bool {
		if !accepted {
			return o.hasQuorum() && staysHung(ctx, server)
		}
		// The server has accepted other watches, so a timeout while connecting suggests a proxy at its connection
		// limit. Such a proxy queues new connections, and each retry would delay the application's connections in that
		// queue.
		return evidence.FailureOf(timeout).Unsent && !o.inspector.guards.hasShare(server.Describe().Name)
	}
	openWatches(ctx, requests, skipsRetry, report)
	o.inspector.recordResult(ctx, server, requests[0].err)
	if !slices.ContainsFunc(requests, func(r *watchRequest) bool { return r.err != nil }) {
		o.complete.Add(1)
	}
}

// hasQuorum reports whether a quorum of Redlock nodes watches the keys. A new holder needs a quorum too, so it must
// then write to at least one node that watches.
func (o *watchOpener) hasQuorum() bool {
	quorum := o.inspector.quorum
	return quorum > 1 && o.complete.Load() >= int64(quorum)
}

// openWatches opens the connections to one server, and calls report for each key. It gives up at the first failure
// that retries do not cure, so a server that is down costs two timeouts however long the list is.
//
// After a timeout, skipsRetry may decide to give up at once. Its argument accepted says that the server has accepted
// another watch.
func openWatches(
	ctx context.Context, requests []*watchRequest, skipsRetry func(timeout error, accepted bool) bool,
	report stateReport,
) {
	longest := 1
	for _, r := range requests {
		longest = max(longest, len(r.keys))
	}
	accepted := false
	var givenUp *judge.WatchState // nil until the retries of a request fail; the remaining requests then get this state
	for group := range slices.Chunk(requests, max(1, keysAtOnce/longest)) {
		isTried := givenUp == nil
		if isTried && openTogether(group) {
			accepted = true
		}
		for _, r := range group {
			var state judge.WatchState
			switch {
			case isTried && !isTransient(r.err):
				state = watchState(r.err)
			case givenUp != nil:
				state = *givenUp
			case isTimeout(r.err) && skipsRetry(r.err, accepted):
				state = judge.WatchFailed
				givenUp = &state
			default:
				state = r.retry(ctx, accepted)
				accepted = accepted || r.err == nil
				if isTransient(r.err) {
					givenUp = &state
				}
			}
			for _, key := range r.keys {
				report(key, state)
			}
		}
	}
}

func openTogether(requests []*watchRequest) (anyAccepted bool) {
	var opening sync.WaitGroup
	for _, r := range requests {
		opening.Go(func() { r.err = r.open() })
	}
	opening.Wait()
	return slices.ContainsFunc(requests, func(r *watchRequest) bool { return r.err == nil })
}

// retry opens the watch again after a transient failure. accepted says that the server has accepted another watch.
func (r *watchRequest) retry(ctx context.Context, accepted bool) judge.WatchState {
	retries := 1
	first := r.err
	if accepted {
		retries = watchRetries
	}
	for ; retries > 0 && isTransient(r.err); retries-- {
		if ctx.Err() != nil {
			return judge.WatchFailed
		}
		r.err = r.open()
	}
	// Some proxies reject a command by closing the connection. With a proxy that is down, connecting would already have
	// failed.
	if !accepted && brokeAfterConnecting(first) && brokeAfterConnecting(r.err) {
		return judge.WatchRejected
	}
	return watchState(r.err)
}

func isTransient(err error) bool {
	transient := []evidence.Cause{evidence.Unreachable, evidence.TimedOut, evidence.NotServing}
	return err != nil && slices.Contains(transient, evidence.FailureOf(err).Cause)
}

func brokeAfterConnecting(err error) bool {
	return err != nil && evidence.FailureOf(err).Cause == evidence.Unreachable && !evidence.FailureOf(err).Unsent
}

func watchState(err error) judge.WatchState {
	switch {
	case err == nil:
		return judge.Watching
	case evidence.FailureOf(err).Cause == evidence.Denied:
		return judge.WatchRejected
	}
	return judge.WatchFailed
}
