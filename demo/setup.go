package demo

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
)

// setup is a scenario and how large it is played. It is a value: a round keeps
// the one that it began with.
type setup struct {
	Scenario
	workers, resources, rate int
	ttl                      time.Duration
	paced                    bool
}

// setupOf is a scenario in its own size, but for what c says of it. A rate is
// for scenarios in which anybody arrives.
func (c Config) setupOf(s Scenario) setup {
	u := setup{s, cmp.Or(c.Workers, s.Workers), cmp.Or(c.Resources, s.Resources), 0, cmp.Or(c.TTL, s.TTL, DefaultTTL), c.Paced}
	if s.Rate != 0 {
		u.rate = cmp.Or(c.Rate, s.Rate)
		if c.Paced { // about twice as many requests as a lock admits, so that it has a queue
			u.idle[1] = time.Duration(u.workers) * 35 * time.Millisecond
		}
	}
	if c.Faults != "" {
		u.Weather = ""
	}
	return u
}

// in is the setup for a mode. A sale that is watched must first show what a lock is for,
// before a paused holder shows its limit.
func (u setup) in(m Mode) setup {
	if u.paced && (m == None || m == Redlock) {
		u.Weather = ""
	}
	return u
}

// crowd is the most workers that get the lock core's default node timeout.
const crowd = 20

// nodeTimeout is how long a worker waits for a node. Embedded nodes, and nodes
// that share the processors with a crowd, are late without any fault. Whoever
// gives up on them asks again and makes them later, until nobody gets a lock.
func (c Config) nodeTimeout(u setup) time.Duration {
	if u.workers <= crowd && c.Kind != lab.Embedded {
		return lockcore.DefaultNodeTimeout
	}
	return min(max(time.Duration(u.workers)*10*time.Millisecond, 500*time.Millisecond), u.ttl*3/4)
}

// names are those of all locks.
func (u setup) names() []string {
	all := make([]string, u.resources)
	for i := range all {
		all[i] = u.item(i)
	}
	return all
}

// present is what is played now, or is about to be.
func (d *Demo) present() setup {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.setup
}

// presentRound is nil while the mode is being changed.
func (d *Demo) presentRound() *round {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.round
}

// SetMode changes how workers are kept apart, or, with the present mode, starts
// it anew. Workers leave what they are in first; it returns when the new mode
// is on. The tally of a mode goes on when one comes back to it.
func (d *Demo) SetMode(ctx context.Context, m Mode) error {
	d.switching.Lock()
	defer d.switching.Unlock()
	s, err := FindScenario(d.present().Name)
	if err != nil {
		return err
	}
	return d.play(ctx, d.config.setupOf(s).in(m), m)
}

// SetScenario changes what the workers do, in the same manner. The mode stays
// if the scenario has it, and is [DefaultMode] if not; a paced flash sale begins
// with [None]; see also [Config.SingleSale]. Workers come and go as the scenario wants, unless [Config]
// said how many there are.
func (d *Demo) SetScenario(ctx context.Context, name string) error {
	s, err := FindScenario(name)
	if err != nil {
		return err
	}
	d.switching.Lock()
	defer d.switching.Unlock()
	m := d.mode
	if d.config.SingleSale && d.present().Rate > 0 {
		m = d.modeAfterSale()
	}
	if s.allows(m) != nil {
		m = DefaultMode
	}
	if d.config.Paced && s.Rate > 0 {
		m = None
	}
	return d.play(ctx, d.config.setupOf(s).in(m), m)
}

// play ends the present round and begins the next. The caller holds switching.
func (d *Demo) play(ctx context.Context, u setup, m Mode) error {
	if err := cmp.Or(u.allows(m), d.config.lacks(m)); err != nil {
		return err
	}
	if d.life.Err() != nil {
		return errStopped
	}
	last, lastMode := d.present(), d.mode
	if last.Rate == 0 {
		d.modeBeforeSale = lastMode
	}
	// First of all: the old workers may hold the database's lock, and their
	// time is over.
	if r := d.endRound(context.WithoutCancel(ctx)); r != nil {
		d.undoPlanned(r)
	}
	if d.config.SingleSale && last.Rate > 0 {
		d.dropPendingFaults()
	}
	err := d.begin(ctx, u, m)
	if err != nil && last.Name != "" {
		// What was on goes on.
		if err := d.begin(d.life, last, lastMode); err != nil && d.life.Err() == nil {
			d.fail(err)
		}
	}
	return err
}

// begin begins a round while none is on. The caller holds switching.
func (d *Demo) begin(ctx context.Context, u setup, m Mode) error {
	if m == Replica {
		if err := d.needPair(ctx); err != nil {
			return err
		}
	}
	if err := d.engage(u.workers); err != nil {
		return err
	}
	info, _ := m.Info()
	next, err := d.newRound(ctx, u, info)
	if err != nil {
		return err
	}
	last := d.present()
	d.sweep(ctx, last, u)
	if last.Name != "" {
		d.note(fmt.Sprintf("%s, mode %s", u.Name, m))
	}
	d.open(next)
	return nil
}
