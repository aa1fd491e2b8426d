package lockinfo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A simulated deployment with one lock, its clients, and a log of what they really did.

const (
	simKey  = "lock:job"
	simStep = 50 * time.Millisecond
)

// workload is how all clients use the lock.
type workload struct {
	ttl   time.Duration // 0 for none
	renew time.Duration // 0 for never
	work  time.Duration // the longest hold; the shortest is a tenth of it
	// resets says that a waiter sets the TTL also after a failed attempt.
	resets bool
	// evicts says that the servers evict other keys all the time.
	evicts bool
	// rest is the least time from a release to the next attempt of any client. With it, holds take
	// at least three quarters of work.
	rest time.Duration
	// marker says that the key guards no critical section and is left to expire. With cleared,
	// some client deletes it at random, that often on average.
	marker  bool
	cleared time.Duration
	// named has a non-unique value name its client.
	named bool
}

type simClient struct {
	token             string    // "" unless it is in the critical section
	next, done, renew time.Time // its next attempt, the end of its work, its next renewal
	pausedUntil       time.Time
	dead              bool
}

type simNode struct {
	w                *world
	name, addr       string
	value            string // "" for no key
	expires, touched time.Time
	downUntil        time.Time
	started          time.Time
	expired, evicted int64
	facts            evidence.Facts
}

type world struct {
	workload
	mu             sync.Mutex
	rand           *rand.Rand
	constant       bool
	watched, raced bool
	now            time.Time
	nodes          []*simNode
	layout         *store.Layout
	clients        [3]simClient
	faultAt        time.Time
	fault          func(w *world, holder *simClient) // nil once it has happened

	// The truth: when each of these last happened.
	struck, acquired, released, expiry, loss, reset time.Time
}

func newWorld(load workload, nodes int, constant bool, seed uint64) *world {
	w := &world{workload: load, constant: constant, rand: rand.New(rand.NewPCG(seed, 1)), now: time.Now().Add(-5 * time.Second)}
	w.now = w.now.Add(w.upTo(simStep))
	w.faultAt = time.Now().Add(15*time.Second + w.upTo(10*time.Second))
	for i := range nodes {
		w.nodes = append(w.nodes, &simNode{w: w, name: fmt.Sprint("n", i+1), addr: fmt.Sprint("primary-", i+1), started: w.now.Add(-24 * time.Hour)})
	}
	w.publish()
	return w
}

func (w *world) publish() {
	w.layout = &store.Layout{Topology: inspect.Redlock}
	if len(w.nodes) == 1 {
		w.layout.Topology = inspect.Sentinel
	}
	for _, n := range w.nodes {
		w.layout.Servers = append(w.layout.Servers, n)
	}
}

func (w *world) upTo(d time.Duration) time.Duration { return time.Duration(w.rand.Int64N(int64(d))) }

// catchUp runs the clients up to the present. The caller holds the mutex.
func (w *world) catchUp() {
	for !w.now.Add(simStep).After(time.Now()) {
		w.now = w.now.Add(simStep)
		for _, n := range w.nodes {
			if n.value != "" && w.ttl > 0 && !n.expires.After(w.now) {
				n.value, w.expiry = "", w.now
				n.expired++
			}
			if w.evicts {
				n.evicted++
			}
		}
		if w.cleared > 0 && w.upTo(w.cleared) < simStep {
			w.each(w.stored(), func(n *simNode) { n.value = "" })
			w.released = w.now
		}
		for i := range w.clients {
			c := &w.clients[i]
			// A hold that dlock has had the time to see.
			if w.fault != nil && w.now.After(w.faultAt) && c.token != "" && w.now.Sub(w.acquired) > 2*time.Second {
				w.fault(w, c)
				w.fault, w.struck = nil, w.now
			}
			if !c.dead && w.now.After(c.pausedUntil) {
				w.run(c)
			}
		}
	}
}

func (w *world) run(c *simClient) {
	switch {
	case c.token == "" && w.now.After(c.next) && w.now.After(w.released.Add(w.rest)):
		w.acquire(c)
	case c.token == "":
	case w.now.After(c.done):
		w.each(c.token, func(n *simNode) { n.value = "" })
		c.token, c.next, w.released = "", w.now.Add(w.upTo(w.work)), w.now
	case w.renew > 0 && w.now.After(c.renew):
		w.each(c.token, w.resetTTL)
		c.renew = w.now.Add(w.renew)
	}
}

func (w *world) resetTTL(n *simNode) { n.expires, w.reset = w.now.Add(w.ttl), w.now }

// each accesses the key on all reachable nodes, and calls do for those that store the value.
func (w *world) each(value string, do func(*simNode)) {
	for _, n := range w.nodes {
		n.touched = w.now
		if n.up() && n.value == value {
			do(n)
		}
	}
}

func (w *world) acquire(c *simClient) {
	c.next = w.now.Add(100*time.Millisecond + w.upTo(300*time.Millisecond))
	var free []*simNode
	w.each("", func(n *simNode) { free = append(free, n) })
	if len(free) <= len(w.nodes)/2 {
		if w.resets {
			w.each(w.stored(), w.resetTTL)
		}
		return
	}
	c.token = "locked"
	for i := range w.clients {
		if w.named && c == &w.clients[i] {
			c.token = fmt.Sprint("api-server-", i)
		}
	}
	if !w.constant {
		c.token = fmt.Sprintf("%08x-%04x-4000-8000-%012x", w.rand.Uint32(), w.rand.IntN(1<<16), w.rand.Int64N(1<<48))
	}
	// The winner of a race has a bare quorum. That is DEGRADED by definition if it lasts 10s, or
	// if dlock has not seen it begin.
	w.raced = !w.raced && len(free) == 5 && !w.marker && w.work < 10*time.Second && w.fault == nil && w.watched && w.rand.IntN(3) == 0
	if w.raced {
		free = free[:3]
	}
	for _, n := range free {
		n.value = c.token
		w.resetTTL(n)
	}
	c.done, c.renew, w.acquired = w.now.Add(w.work/10+w.upTo(w.work*9/10)), w.now.Add(w.renew), w.now
	if w.rest > 0 {
		c.done = w.now.Add(w.work - w.upTo(w.work/4))
	}
	if w.marker {
		c.token = ""
	}
}

// stored is the value that a quorum stores, or "".
func (w *world) stored() string {
	votes := make(map[string]int)
	for _, n := range w.nodes {
		votes[n.value]++
		if votes[n.value] > len(w.nodes)/2 {
			return n.value
		}
	}
	return ""
}

// isDegraded reports whether a quorum stores the lock and no more, although another node is up.
func (w *world) isDegraded() bool {
	token := w.stored()
	votes := 0
	lacksOnRunningNode := false
	for _, n := range w.nodes {
		if n.value == token {
			votes++
		} else if !w.now.Before(n.downUntil) {
			lacksOnRunningNode = true
		}
	}
	return token != "" && votes == len(w.nodes)/2+1 && lacksOnRunningNode
}

// harm names what is wrong at present, or is "".
func (w *world) harm() string {
	inside := slices.DeleteFunc(slices.Clone(w.clients[:]), func(c simClient) bool { return c.token == "" || c.dead })
	switch {
	case len(inside) > 1:
		return twoHolders
	case len(inside) == 0 && w.stored() != "" && !w.marker:
		return deadHolder
	}
	return ""
}

// restart has the first nodes come back without their data.
func (w *world) restart(nodes int) {
	for _, n := range w.nodes[:nodes] {
		n.value, n.downUntil, n.expired, n.evicted = "", w.now.Add(w.upTo(3*time.Second)), 0, 0
		n.started = n.downUntil
	}
	if w.stored() == "" {
		w.loss = w.now
	}
}

// failOver replaces the only node by a replica, which has the lock or not.
func (w *world) failOver(replicated bool) {
	old := w.nodes[0]
	next := *old
	next.addr, next.started, next.facts = "replica", old.started.Add(time.Hour), evidence.Facts{}
	next.downUntil, old.downUntil = w.now.Add(3*time.Second), w.now.Add(time.Hour)
	if !replicated {
		next.value, w.loss = "", w.now
	}
	w.nodes[0] = &next
}

func (w *world) Layout() *store.Layout {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := w.nodes[0]; w.layout.Servers[0] != n && n.up() {
		w.publish()
	}
	return w.layout
}

func (*world) Due(bool) bool                         { return false }
func (*world) LookUp(context.Context, []string) bool { return false }
func (*world) Trouble() (names, why []string)        { return nil, nil }

func (n *simNode) up() bool { return !n.w.now.Before(n.downUntil) }

func (n *simNode) Describe() store.Description {
	return store.Description{Name: n.name, Addr: n.addr, Timeout: time.Second}
}

func (n *simNode) Release(context.Context, evidence.Action) (dialect.Effect, error) {
	return dialect.Other, errors.New("read-only")
}

func (n *simNode) Look(_ context.Context, q store.Request) store.Report {
	w, now := n.w, time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.catchUp()
	if !n.up() {
		return store.Report{Err: errors.New("connection refused"), Facts: n.facts}
	}
	trip, keys := &evidence.Trip{Sent: now, Received: now}, map[string]evidence.Sample{}
	if n.value != "" {
		keys[simKey] = evidence.Sample{
			Presence: evidence.Present, Never: w.ttl == 0, Life: max(0, n.expires.Sub(now)),
			Reading: evidence.Decode(dialect.Text(simKey, n.value), dialect.Libraries{}),
			Idle:    uint32(now.Unix() - n.touched.Unix()), Touched: trip, IdleAsked: true,
		}
	}
	r := q.AnswerFrom(keys, trip)
	for i := range r.Answers {
		// As on Redis, a value is read again only if its expiry has moved.
		if a := &r.Answers[i]; evidence.SameValue(a.Before, a.Sample) && evidence.SameGrant(a.Before, a.Sample) {
			a.Sample.Read, a.Sample.Reading = a.Before.Read, a.Before.Reading
		}
	}
	r.Facts = n.info(now)
	return r
}

// info is what INFO reports, with the times at which its counters were seen to change.
func (n *simNode) info(now time.Time) evidence.Facts {
	f, before := &n.facts, n.facts
	f.At, f.Role, f.RunID, f.Uptime = now, "master", n.name+n.started.String(), inspect.Known(now.Sub(n.started).Truncate(time.Second))
	f.Expired, f.Evicted = inspect.Known(n.expired), inspect.Known(n.evicted)
	if n.evicted > 0 {
		f.Eviction, f.MaxMemory = "allkeys-lru", inspect.Known[int64](1<<30)
	}
	if before.Evicted.Known && n.evicted > before.Evicted.Value {
		f.EvictedAt = now
	}
	if f.Expired != before.Expired || f.RunID != before.RunID {
		f.ExpiredAt = now
	}
	if before.RunID != "" && f.RunID != before.RunID {
		f.Restarted, f.Replaced = now, now
	}
	return *f
}
