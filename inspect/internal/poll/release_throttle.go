package poll

import (
	"context"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

const (
	// maxSending is how many plans are sent at a time. A further plan waits until one of them is done, so a slow server
	// slows the release instead of collecting a backlog.
	maxSending = 16
	// unresponsiveAfter is how long all requests to a server have to fail before releases stop
	// waiting for it. A shorter stall, such as a fork, only delays them.
	unresponsiveAfter = 2 * time.Second
	// lookupShared is for how long concurrent releases share one lookup of the servers.
	lookupShared = 100 * time.Millisecond
)

// throttle bounds the load that concurrent calls of Execute put on the servers.
type throttle struct {
	slots chan struct{} // one for each plan that is being sent
	// These combine the rereads of concurrent plans into one Get. A Get replaces either all secret values with hashes
	// or none, so plans whose token is such a hash use masked, and the other plans use plain.
	plain, masked store.Batcher[string, reread]
	lookups       store.Batcher[struct{}, bool]
	lookedUp      time.Time // when the last lookup ended; used only inside lookups.Do
	failingOver   bool      // whether that lookup found a failover; used only inside lookups.Do

	mu      sync.Mutex
	active  int                     // how many calls of Execute are running
	servers map[string]*serverState // by name; emptied when no Execute runs, so that old failures are forgotten
}

// reread is the result of reading the locks of several plans again.
type reread struct {
	locks    map[string]*judge.Lock
	canceled bool
}

// serverState is what concurrent releases share about one server.
type serverState struct {
	reads store.Batcher[string, *store.Report]

	// The rest is guarded by the throttle's mutex.
	firstFailure time.Time         // the first failure since the last reply, or zero
	unresponsive *evidence.Failure // the latest failure, once failures have lasted for unresponsiveAfter
	isRetrying   bool              // a release is in flight although the server is unresponsive
}

// enter counts one more running call of Execute. The caller must call leave when that call ends.
func (t *throttle) enter() (leave func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.active++
	if t.active == 1 {
		t.servers = make(map[string]*serverState)
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.active--
		if t.active == 0 {
			t.servers = nil
		}
	}
}

// inSlot calls do as soon as fewer than maxSending other calls are running. If ctx ends first, inSlot calls do at once,
// and do must then send nothing.
func (t *throttle) inSlot(ctx context.Context, do func()) {
	select {
	case t.slots <- struct{}{}:
		defer func() { <-t.slots }()
	case <-ctx.Done():
	}
	do()
}

func (t *throttle) stateOf(server store.Server) *serverState {
	// The map is keyed by name, since a caller's implementation of Server may not be usable as a map key.
	name := ""
	if server != nil {
		name = server.Describe().Name
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.servers[name] == nil {
		t.servers[name] = new(serverState)
	}
	return t.servers[name]
}

// record stores the result of a request. An error reply shows that the server is responsive.
func (t *throttle) record(state *serverState, err error, now time.Time) {
	var f *evidence.Failure
	if err != nil {
		f = evidence.FailureOf(err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case f == nil || f.Cause != evidence.Unreachable && f.Cause != evidence.TimedOut:
		state.firstFailure = time.Time{}
		state.unresponsive = nil
	case state.firstFailure.IsZero():
		state.firstFailure = now
	case now.Sub(state.firstFailure) >= unresponsiveAfter:
		state.unresponsive = f
	}
}

// admit decides whether a release is sent to a server. An unresponsive server gets one release at a time, whose reply
// shows when the server is back. Further releases to it fail at once, since each would use up one of the maxSending
// slots until its timeout.
func (t *throttle) admit(state *serverState) (done func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case state.unresponsive == nil:
		return func() {}, nil
	case state.isRetrying:
		return nil, &evidence.Failure{
			Cause:  state.unresponsive.Cause,
			Text:   "not sent, since the node has stopped responding",
			Unsent: true,
		}
	}
	state.isRetrying = true
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		state.isRetrying = false
	}, nil
}

// worthResending reports whether a step should be sent again: err shows that it never reached the server, and other
// releases are running. Concurrent releases open their connections at once, which can time out on a busy machine.
func (t *throttle) worthResending(err error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return err != nil && t.active > 1 && evidence.FailureOf(err).Unsent
}

// skipUnresponsive marks a member of in as failed if the requests of releases to its server have been failing for
// unresponsiveAfter. The inspection then does not wait for that server either.
func (t *throttle) skipUnresponsive(in *inspection) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range in.members {
		if state := t.servers[m.server.Describe().Name]; state != nil && state.unresponsive != nil {
			in.failed(m, state.unresponsive, in.inspector.now())
		}
	}
}

// lookUp asks whether a failover is in progress, and then finds the primaries and the owners of slots. The order
// matters: in the reverse order, a failover that ends between the two steps would be missed by both. Concurrent
// releases share a lookup for lookupShared.
func (i *Inspector) lookUp(ctx context.Context) (failingOver bool) {
	t := &i.throttle
	if ctx.Err() != nil {
		return false
	}
	failingOver, _ = t.lookups.Do(struct{}{}, func([]struct{}) bool {
		t.mu.Lock()
		concurrent := t.active > 1
		t.mu.Unlock()
		if !concurrent || i.now().Sub(t.lookedUp) >= lookupShared {
			d, ok := i.deployment.(interface{ FailingOver(context.Context) bool })
			t.failingOver = ok && d.FailingOver(context.WithoutCancel(ctx))
			i.deployment.LookUp(context.WithoutCancel(ctx), nil)
			t.lookedUp = i.now()
		}
		return t.failingOver
	})
	return failingOver
}

// send sends one step of a release. It fails at once instead if the server is unresponsive and another step is already
// in flight to it.
func (i *Inspector) send(ctx context.Context, server store.Server, a evidence.Action) (dialect.Effect, error) {
	state := i.throttle.stateOf(server)
	done, err := i.throttle.admit(state)
	if err != nil {
		return 0, err
	}
	defer done()
	effect, err := sendAction(ctx, server, a)
	i.throttle.record(state, err, i.now())
	return effect, err
}

// pendingRead waits for the result of a read. It may be called more than once.
type pendingRead func() (*evidence.Sample, *evidence.Facts, error)

// startRead starts to read a key from the server of a step. Each server has at most one such request in flight, and the
// next request has the keys of all plans that have waited meanwhile. Since plans share a request, ctx must not be
// cancelable, and the results must not be changed.
func (i *Inspector) startRead(ctx context.Context, server store.Server, key string) pendingRead {
	if server == nil {
		return func() (*evidence.Sample, *evidence.Facts, error) { return nil, nil, errNoSuchNode }
	}
	state := i.throttle.stateOf(server)
	report := state.reads.Start(key, func(keys []string) *store.Report {
		// Answered makes the store retry once after a timeout. It is set if several plans share the request, so that a
		// single slow reply does not fail the checks of all their locks.
		r := server.Look(ctx, store.Request{About: firstQuestions(nil, keys), Answered: len(keys) > 1})
		i.throttle.record(state, r.Err, i.now())
		i.recordResult(ctx, server, r.Err)
		return &r
	})
	return func() (*evidence.Sample, *evidence.Facts, error) {
		r, n := report()
		if r.Err != nil {
			return nil, nil, r.Err
		}
		return &r.Answers[n].Sample, &r.Facts, nil
	}
}

// reread reads the lock of a plan again, together with those of concurrent plans. It returns nil
// if the lock is not listed or ctx has ended.
func (i *Inspector) reread(ctx context.Context, p judge.Plan) *judge.Lock {
	group := &i.throttle.plain
	_, masked := dialect.Masked(p.Token)
	if masked {
		group = &i.throttle.masked
	}
	for ctx.Err() == nil {
		r, _ := group.Do(p.ID.Key, func(keys []string) reread {
			// The error is ignored: on a node that cannot be read now, the release script still compares the token.
			s, _ := i.get(ctx, keys, masked)
			locks := make(map[string]*judge.Lock, len(s.Locks))
			for _, l := range s.Locks {
				locks[l.ID.Key] = l
			}
			return reread{locks, ctx.Err() != nil}
		})
		if !r.canceled { // if canceled, retry: the shared read may have ended with another plan's context
			return r.locks[p.ID.Key]
		}
	}
	return nil
}
