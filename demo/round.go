package demo

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dlock/demo/lab"
	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// round is the time from one change of mode to the next. Its items are its own,
// so that the damage of one mode is not counted as that of another.
type round struct {
	setup
	// mode has the name of its [Mode.Base]; the tally has the full name.
	mode    ModeInfo
	run     int
	started time.Time
	ctx     context.Context // ends when the round does
	cancel  context.CancelFunc
	// ended is when ctx was first seen to have ended.
	ended func() time.Time
	// overdue ends when workers have had their time to leave.
	overdue context.Context
	planned []Act          // what the script or chance has done in it
	turns   sync.WaitGroup // of workers
	tally   *tally
	sales   []atomic.Pointer[sale] // per shelf; nil in other scenarios
	buyers  chan struct{}          // those who queue; nil where nobody arrives
	orphans orphans

	// For a mode with a service:
	servers *servers
	members []string // those that the demo has started, the leader of the round's beginning first
	grants  sync.Map // the last grant of each resource
}

func (r *round) count(add func(*tally)) { r.tally.count(add) }

// leaveLimit is how long workers have to give their locks back when a round
// ends. Whoever still waits for a node then is cut off.
const leaveLimit = 150 * time.Millisecond

// now is the round's clock. It stops with the round, so that the time which
// workers take to leave is in no figure.
func (r *round) now() time.Time {
	if now := time.Now(); r.ctx.Err() == nil {
		return now
	}
	return r.ended()
}

// newRound opens a round and its items.
func (d *Demo) newRound(ctx context.Context, u setup, m ModeInfo) (*round, error) {
	d.runs++
	r := &round{setup: u, mode: m, run: d.runs}
	r.mode.Mode = m.Mode.Base()
	if m.Service != "" {
		var err error
		if r.servers, err = d.needServers(ctx, r.mode.Mode); err != nil {
			return nil, err
		}
		r.members = r.servers.leaderFirst(ctx)
	}
	if u.rate > 0 {
		r.buyers, r.sales = make(chan struct{}, u.rate), make([]atomic.Pointer[sale], u.resources)
	}
	for i := range u.resources {
		var err error
		if r.sales != nil {
			err = r.openSale(ctx, d.store, i, 1)
		} else {
			err = d.store.Add(ctx, r.run, u.item(i), u.first)
		}
		if err != nil {
			return nil, err
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	i := slices.IndexFunc(d.tallies, func(t *tally) bool { return t.Scenario == u.Name && t.mode.Mode == m.Mode && t.Weather == u.Weather })
	if i < 0 {
		i = len(d.tallies)
		d.tallies = append(d.tallies, &tally{
			mode: m, minRate: u.needed,
			ModeTally: ModeTally{Scenario: u.Name, Mode: m.Mode, Weather: u.Weather, Needed: cmp.Or(u.rate, u.needed)},
		})
	}
	r.tally = d.tallies[i]
	return r, nil
}

// open lets the workers into a round.
func (d *Demo) open(r *round) {
	r.started, r.ended = time.Now(), sync.OnceValue(time.Now)
	r.ctx, r.cancel = context.WithCancel(d.life)
	overdue, cutOff := context.WithCancel(context.Background())
	r.overdue = overdue
	context.AfterFunc(r.ctx, func() { time.AfterFunc(time.Until(r.ended().Add(leaveLimit)), cutOff) })
	r.count(func(t *tally) { t.on = r })
	d.voidActive(r)
	d.mu.Lock()
	d.round, d.setup, d.mode = r, r.setup, r.tally.mode.Mode
	// Those who have no part in it are not shown in what they did last.
	for i := r.workers; i < len(d.workers); i++ {
		d.workers[i] = Worker{Name: workerName(i), State: Idle, Since: r.started}
	}
	opened := d.opened
	d.opened = make(chan struct{})
	d.mu.Unlock()
	close(opened)
	d.recordOutage()
}

// sweep removes locks that the last mode has left behind, such as those of
// workers that crashed, which would stand in the next one's way. Nobody is
// inside anything. A node that is down or hangs keeps what it has.
func (d *Demo) sweep(ctx context.Context, last, next setup) {
	keys := append(keysOf(last), keysOf(next)...)
	var wg sync.WaitGroup
	for _, n := range d.lockServers() {
		wg.Go(func() { _ = resend(n, func() error { return n.Client().Del(ctx, keys...).Err() }) })
	}
	wg.Wait()
}

// sweepLate removes naive locks without an expiry from the first node, which
// sweep may have had to pass over. No other mode makes such a key.
func (d *Demo) sweepLate(ctx context.Context) {
	d.mu.Lock()
	u, mode := d.setup, d.mode
	d.mu.Unlock()
	if mode == Naive {
		return
	}
	n := d.operator.nodes[0]
	for _, key := range keysOf(u) {
		_ = resend(n, func() error {
			ttl, err := n.Client().PTTL(ctx, key).Result()
			if ttl != pttlEndless {
				return err
			}
			return n.Client().Del(ctx, key).Err()
		})
	}
}

// lockServers are the servers that locks are taken on, in whatever mode, and
// that are up.
func (d *Demo) lockServers() []*node.Node {
	nodes := slices.Clone(d.operator.nodes)
	if p := d.thePair(); p != nil {
		nodes = append(nodes, p.clients[p.primary()])
	}
	return slices.DeleteFunc(nodes, func(n *node.Node) bool { return d.node(n.Name()).State() != lab.Up })
}

// keysOf are the keys of all locks of a setup.
func keysOf(u setup) []string {
	keys := u.names()
	for i, name := range keys {
		keys[i] = lockcore.Key(lockcore.DefaultPrefix, name)
	}
	return keys
}

// endRound sends the workers out of the present round, waits for them, and
// counts what it has done. It returns the round, nil if none was on.
func (d *Demo) endRound(ctx context.Context) *round {
	d.mu.Lock()
	r := d.round
	d.round = nil
	d.stuck = stuckFault{} // the next round begins by deleting its key
	d.mu.Unlock()
	if r == nil {
		return nil
	}
	r.cancel()
	r.turns.Wait()
	if err := d.audit(ctx, r); err != nil {
		d.note("cannot audit the database: " + err.Error())
	}
	r.count(func(t *tally) {
		t.Ran += r.now().Sub(r.started)
		t.on, t.past, t.audit = nil, t.past.add(t.audit), books{}
	})
	return r
}

// enter lets a worker into the present round and waits while there is none that
// it has a part in. It returns nil when the demo is over.
func (d *Demo) enter(index int) *round {
	for {
		d.mu.Lock()
		r, opened := d.round, d.opened
		if d.life.Err() != nil || r != nil && index >= r.workers {
			r = nil
		}
		if r != nil {
			r.turns.Add(1)
		}
		d.mu.Unlock()
		if r != nil {
			return r
		}
		select {
		case <-opened:
		case <-d.life.Done():
			return nil
		}
	}
}

// eachRound does a part of the demo in every round. The part must last as long as
// the round does.
func (d *Demo) eachRound(part func(*round)) {
	for r := d.enter(0); r != nil; r = d.enter(0) {
		func() {
			defer r.turns.Done() // also when it panics
			part(r)
		}()
	}
}

// auditPeriod is how often the store is counted while a round is on.
const auditPeriod = time.Second

// keepAuditing counts the store now and then, so that nobody who only looks
// has to wait for it.
func (d *Demo) keepAuditing(r *round) {
	for sleep(r.ctx, auditPeriod) {
		_ = d.audit(r.ctx, r) // the last count stands until the next one
	}
}

// books are what the store says of rounds.
type books struct {
	store.Audit
	ticks, missed uint64
}

func (a books) add(b books) books {
	return books{a.Add(b.Audit), a.ticks + b.ticks, a.missed + b.missed}
}

// audit counts the store into a round's tally.
func (d *Demo) audit(ctx context.Context, r *round) (err error) {
	var b books
	if r.period > 0 {
		over := int64(r.now().Sub(r.started) / r.period)
		done, err := d.store.Done(ctx, r.run, over)
		if err != nil {
			return err
		}
		b.ticks = uint64(over) * uint64(r.resources)
		b.missed = b.ticks - uint64(done)
	}
	if b.Audit, err = d.store.Audit(ctx, r.run); err != nil {
		return err
	}
	r.count(func(t *tally) { t.audit = b })
	return nil
}
