package inspect

import (
	"context"
	"math"
	"time"

	"dlock/inspect/dialect"
)

const (
	// streamPage is about how many names are taken from all nodes before their
	// locks are handed on. Of many more, what is known of the first is no longer
	// at hand for the processor when the last is there.
	streamPage = 2000
	// heldBack is how many keys a Stream keeps for its end.
	heldBack = 100_000
)

// Stream is [Inspector.Look] for any number of locks: it hands them on a few
// thousand at a time, as they are found, with the moment at which they were judged,
// and forgets them. What it keeps is a hash of each name, so that no lock is handed on
// twice.
//
// Beyond the first few thousand locks it asks for remaining lives and values
// only, and not for idle times, fencing tokens and waiters. Locks of several
// keys, and keys that are left of a lock, come last. The Snapshot has no locks;
// the rest of it, and the error, are as for a Look. An error of emit ends the
// Stream and is returned. Config.MaxKeys does not apply.
//
// emit is called from another goroutine than that of the caller, and by the time
// Stream returns no longer. What it is given is good until it returns.
func (i *Inspector) Stream(ctx context.Context, emit func(time.Time, []*Lock) error) (Snapshot, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out := newOutlet(emit, cancel)
	snap, err := i.stream(ctx, out)
	if failure := out.close(); failure != nil {
		err = failure
	}
	return snap, err
}

func (i *Inspector) stream(ctx context.Context, out *outlet) (Snapshot, error) {
	i.deployment.lookUp(ctx, nil)
	s := newSession(i)
	s.room, s.tracker.room = newKeyRoom(), out.room()
	s.order, s.most = make([]*knownKey, 0, streamPage), math.MaxInt
	f := &stream{session: s, once: newOnce(), out: out, feeds: make(map[*member]*feed), locks: make(map[string]int), later: make(map[string]string), partial: make(map[string]string)}
	s.aside, s.passes = f.takeSights, true
	for _, m := range s.members {
		s.launch(ctx, m, job{learn: true})
	}
	s.settle(ctx, nil)
	for _, m := range s.members {
		if m.failures == 0 {
			m.scan.seen, m.scan.shared = f.once, true
			f.feeds[m] = newFeed(m, s.minds(m), i.config.ScanBudget >= 1, len(s.members))
			go f.feeds[m].run(ctx)
		}
	}
	// Where there is no feed, what the nodes have said is still to be told.
	for more := len(f.feeds) == 0; more || f.takeIn(ctx); more = false {
		if err := f.handOn(); err != nil {
			return f.snap, err
		}
	}
	err := s.failure(ctx)
	if err == nil {
		err = f.finish(ctx)
	}
	return f.snap, err
}

// outlet has locks handed on while the next ones are worked on.
type outlet struct {
	parcels chan parcel
	rooms   chan lockRoom // of locks that were handed on
	ended   chan struct{}
	err     error // set before ended is closed
}

// parcel are locks as of a moment, and where they are kept.
type parcel struct {
	at    time.Time
	locks []*Lock
	room  lockRoom
}

// newOutlet makes one that calls end when emit fails.
func newOutlet(emit func(time.Time, []*Lock) error, end func()) *outlet {
	o := &outlet{parcels: make(chan parcel, 1), rooms: make(chan lockRoom, 3), ended: make(chan struct{})}
	go func() {
		defer close(o.ended)
		defer end()
		for p := range o.parcels {
			if o.err = emit(p.at, p.locks); o.err != nil {
				return
			}
			select {
			case o.rooms <- p.room:
			default:
			}
		}
	}()
	return o
}

// put hands locks on, or returns the error that has ended that.
func (o *outlet) put(p parcel) error {
	if len(p.locks) == 0 {
		return nil
	}
	select {
	case o.parcels <- p:
		return nil
	case <-o.ended:
		return o.err
	}
}

// room returns memory for the next locks.
func (o *outlet) room() lockRoom {
	select {
	case r := <-o.rooms:
		r.reset()
		return r
	default:
		return newLockRoom()
	}
}

// close waits until all locks are handed on, and returns the error if there was one.
func (o *outlet) close() error {
	close(o.parcels)
	<-o.ended
	return o.err
}

// stream is a Stream under way.
type stream struct {
	*session
	once  *once
	out   *outlet
	feeds map[*member]*feed // of the nodes that answered
	locks map[string]int    // by node
	later map[string]string // keys for the end, of a companion with its lock's
	cut   bool              // there was no room to keep a key for the end
	// partial tells by node why it had not all its locks when some were handed on.
	partial map[string]string
	snap    Snapshot
}

// takeIn takes in the next locks of each node whose scan is not over, and reports
// whether there was any such node.
func (f *stream) takeIn(ctx context.Context) (more bool) {
	f.plain = true // unless one of them was asked for more
	for _, m := range f.members {
		feed := f.feeds[m]
		switch {
		case feed == nil || ctx.Err() != nil:
		case m.failures > 0:
			delete(f.feeds, m)
			if names := feed.end(); len(names) > 0 {
				f.askOthers(names)
				more = true
			}
		case !m.scanned.over:
			f.launch(ctx, m, job{feed: feed})
			more = true
		}
	}
	if more {
		f.settle(ctx, nil)
		f.confirm(ctx, nil)
	}
	return more && ctx.Err() == nil
}

// handOn hands on what this round has found, and forgets it.
func (f *stream) handOn() error {
	for key := range f.known {
		if len(dialect.Parts(key)) > 0 {
			f.keep(key, "")
			f.drop(key)
		}
	}
	snap := f.compose(nil, false)
	for n := range snap.Target.Nodes {
		st := &snap.Target.Nodes[n]
		if st.Locks.Known {
			f.locks[st.Addr] += st.Locks.Value
			st.Locks = Known(f.locks[st.Addr])
		}
		if st.Partial != "" {
			f.partial[st.Addr] = st.Partial
		} else if was := f.partial[st.Addr]; was != "" {
			st.Partial, snap.Complete = was, false
		}
	}
	f.snap = snap
	f.snap.Locks = nil
	f.snap.Scan.Keys = int64(f.once.len())
	f.mu.Lock()
	clear(f.known)
	out := parcel{snap.At, snap.Locks, f.tracker.room}
	f.tracker = newTracker(f.inspector.config.rules(f.inspector.quorum))
	f.tracker.room = f.out.room()
	f.folds = newFolds()
	f.shown, f.lingering, f.order = nil, nil, f.order[:0]
	f.room.reset()
	f.mu.Unlock()
	return f.out.put(out)
}

// takeSights takes in companions that a scan has found: those that may be all
// that is left of a lock, and those that are a part of one.
func (f *stream) takeSights(sights []sighting) {
	for _, one := range sights {
		switch {
		case one.Role == dialect.RolePart:
			f.keep(one.Of, "")
		case one.Role.Waits():
			f.keep(one.Key, one.Of)
		}
	}
}

func (f *stream) keep(key, of string) {
	if len(f.later) >= heldBack {
		f.cut = true
		return
	}
	f.later[key] = of
}

// finish hands on what was kept for the end.
func (f *stream) finish(ctx context.Context) error {
	keys := make([]string, 0, streamPage)
	ask := func() error {
		snap, err := f.inspector.Get(ctx, keys...)
		keys = keys[:0]
		if err != nil {
			return err
		}
		f.snap.Complete = f.snap.Complete && snap.Complete
		var locks []*Lock
		for _, l := range snap.Locks {
			// As in a Look, what is left of a lock must have been there for
			// longer than a hand-over takes.
			left := l.Companion != nil && l.Idle.Known && l.Idle.Value >= orphanAfter
			if l.State != Expired || left {
				locks = append(locks, l)
			}
		}
		return f.out.put(parcel{at: snap.At, locks: locks})
	}
	for key, of := range f.later {
		if of != "" && f.once.has(of) {
			continue // its lock is there
		}
		if keys = append(keys, key); len(keys) == streamPage {
			if err := ask(); err != nil {
				return err
			}
		}
	}
	if len(keys) > 0 {
		if err := ask(); err != nil {
			return err
		}
	}
	if f.cut {
		f.snap.Scan.Cut, f.snap.Complete = true, false
	}
	return nil
}
