package poll

import (
	"context"
	"sync"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A release reads its lock several times. Once a Redlock node has timed out, the later reads still query it, so that it
// counts as soon as it is back. But once a quorum has replied, they wait only briefly for that node, or each read would
// take a whole timeout.

// hungFor is how long a timeout is remembered. It is long enough for a user to answer a prompt between two reads.
const hungFor = time.Minute

// hungServers remembers the servers whose last request has timed out, and when that happened.
type hungServers struct {
	mu       sync.Mutex
	timedOut map[string]time.Time // by name
}

func isTimeout(err error) bool {
	return err != nil && evidence.FailureOf(err).Cause == evidence.TimedOut
}

// recordResult remembers whether a request to a Redlock node has timed out. It records nothing for a cluster shard or a
// single server: no other server has their keys, so requests to them must always wait for the whole timeout.
func (i *Inspector) recordResult(ctx context.Context, server store.Server, err error) {
	if i.quorum == 1 || ctx.Err() != nil {
		return
	}
	name := server.Describe().Name
	i.hung.mu.Lock()
	defer i.hung.mu.Unlock()
	if isTimeout(err) {
		i.hung.timedOut[name] = i.now()
	} else {
		delete(i.hung.timedOut, name)
	}
}

func (i *Inspector) isHung(name string) bool {
	i.hung.mu.Lock()
	defer i.hung.mu.Unlock()
	at, found := i.hung.timedOut[name]
	return found && i.now().Sub(at) < hungFor
}

// markHung marks the members whose last request has timed out, so that a Get waits only briefly for them.
func (in *inspection) markHung() {
	for _, m := range in.members {
		m.knownUnreachable = m.knownUnreachable || in.inspector.isHung(m.status.Name)
	}
}

var errStillNoReply = &evidence.Failure{Cause: evidence.TimedOut, Text: "still no reply"}

// briefWait is how long a server that is not expected to reply is waited for. It grows if the user has raised the timeout.
func briefWait(timeout time.Duration) time.Duration { return max(minLateAfter, timeout/4) }

// staysHung reports whether a server that has timed out also fails to reply to an empty request within a brief wait.
func staysHung(ctx context.Context, server store.Server) bool {
	result := make(chan error, 1)
	go func() { result <- server.Look(ctx, store.Request{}).Err }()
	select {
	case err := <-result:
		return isTimeout(err)
	case <-time.After(briefWait(server.Describe().Timeout)):
		return true
	}
}

// within returns a read that has the result of r, or fails if r has not ended within limit from now. After such a
// failure, r goes on in the background until its own timeout.
func (r pendingRead) within(limit time.Duration) pendingRead {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	go func() {
		defer cancel()
		_, _, _ = r()
	}()
	return func() (*evidence.Sample, *evidence.Facts, error) {
		<-ctx.Done()
		if ctx.Err() == context.DeadlineExceeded {
			return nil, nil, errStillNoReply
		}
		return r()
	}
}
