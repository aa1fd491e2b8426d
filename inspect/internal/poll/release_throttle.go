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
	// maxSending is how many plans are sent at a time. The next one waits for a reply, so a slow
	// server slows the release instead of collecting a backlog.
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
	// A read either masks all values or none.
	plain, masked store.Batcher[string, reread]
	lookups       store.Batcher[struct{}, bool]
	lookedUp      time.Time // when the last of those ended; only their batches use it
	failingOver   bool      // its result; likewise

	mu     sync.Mutex
	active int              // calls of Execute
	links  map[string]*link // by server name; dropped after the last call, so that old failures decide nothing
}

// reread is the result of reading the locks of several plans again.
type reread struct {
	locks    map[string]*judge.Lock
	canceled bool
}

// link is what concurrent releases share about one server.
type link struct {
	reads store.Batcher[string, *store.Report]

	// The rest is guarded by the throttle's mutex.
	firstFailure time.Time         // of those since the last reply; zero if there are none
	unresponsive *evidence.Failure // the latest, once they have lasted for unresponsiveAfter
	probing      bool              // a release is in flight although the server is unresponsive
}

// enter counts a call of Execute until leave is called.
func (t *throttle) enter() (leave func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.active++
	if t.active == 1 {
		t.links = make(map[string]*link)
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.active--
		if t.active == 0 {
			t.links = nil
		}
	}
}

// inSlot calls do when a slot is free. After the end of ctx it calls do without one, and do must
// then send nothing.
func (t *throttle) inSlot(ctx context.Context, do func()) {
	select {
	case t.slots <- struct{}{}:
		defer func() { <-t.slots }()
	case <-ctx.Done():
	}
	do()
}

func (t *throttle) link(server store.Server) *link {
	name := "" // a program's own Server type need not be comparable
	if server != nil {
		name = server.Describe().Name
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.links[name] == nil {
		t.links[name] = new(link)
	}
	return t.links[name]
}

// record stores the result of a request. An error reply shows that the server is responsive.
func (t *throttle) record(l *link, err error, now time.Time) {
	var f *evidence.Failure
	if err != nil {
		f = evidence.FailureOf(err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case f == nil || f.Cause != evidence.Unreachable && f.Cause != evidence.TimedOut:
		l.firstFailure = time.Time{}
		l.unresponsive = nil
	case l.firstFailure.IsZero():
		l.firstFailure = now
	case now.Sub(l.firstFailure) >= unresponsiveAfter:
		l.unresponsive = f
	}
}

// admit decides whether a release is sent. An unresponsive server gets one at a time, which shows
// when it is back. The others fail at once: each would hold a slot until its timeout.
func (t *throttle) admit(l *link) (done func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case l.unresponsive == nil:
		return func() {}, nil
	case l.probing:
		return nil, &evidence.Failure{
			Cause:  l.unresponsive.Cause,
			Text:   "not sent, since the node has stopped responding",
			Unsent: true,
		}
	}
	l.probing = true
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		l.probing = false
	}, nil
}

// worthResending reports whether a release never left, and concurrent ones may be the cause: they
// open connections at once, which can time out on a busy machine.
func (t *throttle) worthResending(err error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return err != nil && t.active > 1 && evidence.FailureOf(err).Unsent
}

// skipUnresponsive keeps a read from waiting for servers that releases have stopped waiting for.
func (t *throttle) skipUnresponsive(in *inspection) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, m := range in.members {
		if l := t.links[m.server.Describe().Name]; l != nil && l.unresponsive != nil {
			in.failed(m, l.unresponsive, in.inspector.now())
		}
	}
}

// lookUp asks whether a failover is in progress, and then finds the primaries and owners of slots, so
// that one that ends in between shows as a new address. A large release does so a few times a second.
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

// send is [act] for a release, which an unresponsive server may be spared.
func (i *Inspector) send(ctx context.Context, server store.Server, a evidence.Action) (dialect.Effect, error) {
	l := i.throttle.link(server)
	done, err := i.throttle.admit(l)
	if err != nil {
		return 0, err
	}
	defer done()
	effect, err := act(ctx, server, a)
	i.throttle.record(l, err, i.now())
	return effect, err
}

// pendingRead waits for the result of a read. It may be called more than once.
type pendingRead func() (*evidence.Sample, *evidence.Facts, error)

// startRead starts to read a key from the server of a step. A server has one such request in flight,
// with the keys of all plans that were waiting. Since it is shared, ctx must not be cancelable, and
// the results must not be changed.
func (i *Inspector) startRead(ctx context.Context, server store.Server, key string) pendingRead {
	if server == nil {
		return func() (*evidence.Sample, *evidence.Facts, error) { return nil, nil, errNoSuchNode }
	}
	l := i.throttle.link(server)
	report := l.reads.Start(key, func(keys []string) *store.Report {
		// Answered has a timeout retried once, so that one late reply does not end the checks of many locks.
		r := server.Look(ctx, store.Request{About: firstQuestions(nil, keys), Answered: len(keys) > 1})
		i.throttle.record(l, r.Err, i.now())
		i.noteResult(ctx, server, r.Err)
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
			s, _ := i.get(ctx, keys, masked) // a node that cannot be read still compares in the script
			locks := make(map[string]*judge.Lock, len(s.Locks))
			for _, l := range s.Locks {
				locks[l.ID.Key] = l
			}
			return reread{locks, ctx.Err() != nil}
		})
		if !r.canceled { // possibly by the context of another plan
			return r.locks[p.ID.Key]
		}
	}
	return nil
}
