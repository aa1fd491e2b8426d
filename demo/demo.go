package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"sync"
	"time"

	"dlock/demo/lab"
	"dlock/demo/store"
	"dlock/lockcore"
	"dlock/lockcore/oneline"
)

// Defaults of [Config]. Scenarios have defaults of their own for workers and
// resources.
const (
	DefaultNodes     = 5
	DefaultWorkers   = 10
	DefaultResources = 6
	DefaultTTL       = 6 * time.Second // but see [Scenario]
	DefaultMode      = Redlock
)

// Limits of [Config].
const (
	MaxNodes     = 9 // a key on the keyboard each
	MaxWorkers   = 200
	MaxResources = 100
	MaxRate      = 100_000
	MaxTTL       = 24 * time.Hour
)

// errStopped is why a demo that is over does nothing more.
var errStopped = errors.New("the demo has stopped")

// Config says what to run. Zero values mean the defaults.
type Config struct {
	// Scenario is the name of one of [Scenarios]; Mode, how workers are kept
	// apart at the start.
	Scenario string
	Mode     Mode

	Nodes, Workers, Resources int
	// Rate is how many buyers arrive a second, in scenarios that have any.
	Rate int
	// Kind of the nodes; "" takes redis-server processes if redis-server is
	// installed and embedded nodes if not.
	Kind lab.Kind
	// TTL of the locks. The watchdog renews them at a third of it.
	TTL time.Duration
	// Faults is [FaultsNone], [FaultsRandom], [FaultsRough], or the text of a
	// script (see [ParseScript]); "" is the scenario's default faults.
	Faults string
	// ScriptOnce plays a script once, across all changes of mode. Otherwise
	// Faults begin anew with each mode, so that modes can be compared. Either
	// way, a change of mode heals them.
	ScriptOnce bool
	// Store is a postgres:// URL; "" is an SQLite file of our own. It may
	// hold a password, which is told to nobody.
	Store string
	// Quarantine seeds fencing tokens from the clock and keeps restarted
	// nodes from voting for a TTL, as the lock core does by default. The demo
	// does not, so that tokens are 1, 2, 3, … and a node that came back empty
	// does the harm that it can.
	Quarantine bool
	// Seed makes the workers' choices and those of random faults repeatable.
	// What the operating system does in between is not.
	Seed uint64
	// Etcd and ZooKeeper are the URLs of running servers for those modes, as Store is for
	// [Advisory]. Without a URL the demo starts the installed program when the mode is first on.
	Etcd, ZooKeeper string
	// Paced slows the flash sale's workers and delays each restock, so that a sale can be watched.
	// [None] and [Redlock] then get the sale's default faults only from [Demo.SetScene].
	Paced bool
	// SingleSale ends the flash sale without a restock, so that its result stays.
	// [Demo.SetScenario] then returns to the mode from before the sale.
	SingleSale bool
	// SharedLocker makes the workers of [Single] and [Redlock] use one locker, as the goroutines
	// of one process do. It is for measuring speed: the locker keeps renewing the lock of a worker
	// that is paused or has crashed.
	SharedLocker bool
}

// withDefaults fills in defaults and checks. Workers, Resources, Rate and TTL may
// stay 0: each scenario has its own.
func (c Config) withDefaults() (Config, setup, error) {
	c.Scenario = cmp.Or(c.Scenario, Scenarios[0].Name)
	s, err := FindScenario(c.Scenario)
	if err != nil {
		return c, setup{}, err
	}
	u := c.setupOf(s)
	c.Mode, c.Nodes = cmp.Or(c.Mode, DefaultMode), cmp.Or(c.Nodes, DefaultNodes)
	if c.Kind == "" {
		c.Kind = lab.Embedded
		if _, ok := lab.FindServer(); ok {
			c.Kind = lab.Process
		}
	}
	switch {
	case c.Nodes < 1 || c.Nodes > MaxNodes:
		return c, u, fmt.Errorf("the demo supports 1 to %d nodes, not %d", MaxNodes, c.Nodes)
	case u.workers < 1 || u.workers > MaxWorkers:
		return c, u, fmt.Errorf("the demo supports 1 to %d workers, not %d", MaxWorkers, u.workers)
	case u.resources < 1 || u.resources > MaxResources:
		return c, u, fmt.Errorf("the demo supports 1 to %d resources, not %d", MaxResources, u.resources)
	case c.Rate < 0 || c.Rate > MaxRate:
		return c, u, fmt.Errorf("the rate must be at most %d requests/s, not %d", MaxRate, c.Rate)
	case c.Rate > 0 && s.Rate == 0:
		return c, u, fmt.Errorf("scenario %s has no request rate; --rate applies only to flash-sale", s.Name)
	case u.ttl < time.Second:
		return c, u, fmt.Errorf("a TTL of %v is too short to watch; use at least 1s", u.ttl)
	case u.ttl > MaxTTL:
		return c, u, fmt.Errorf("a TTL of %v is too long to watch; use at most %v", u.ttl, MaxTTL)
	}
	return c, u, cmp.Or(s.allows(c.Mode), c.CheckURLs(), c.lacks(c.Mode))
}

// Demo is a running demonstration. Its methods are safe for concurrent use.
type Demo struct {
	config   Config
	started  time.Time
	lab      *lab.Lab
	links    []lab.Link // one to each node, for all workers
	store    *store.Store
	operator *client // what faults and clean-up are done with
	checker  checker
	history  history
	waits    sceneWaits
	// shared has the lockers of [Config.SharedLocker]. It does not change once workers run.
	shared map[Mode]*lockcore.Locker

	life    context.Context // ends when stopping begins
	end     context.CancelFunc
	running sync.WaitGroup

	// switching is held by who changes the scenario or the mode, breaking by
	// who changes what is broken.
	switching, breaking sync.Mutex
	runs                int  // rounds so far; guarded by switching
	modeBeforeSale      Mode // guarded by switching

	mu       sync.Mutex
	setup    setup             // what is played, or was last
	mode     Mode              // likewise
	round    *round            // nil while it is being changed
	opened   chan struct{}     // closed when the next round is on
	pair     *pair             // nil until it is needed
	services map[Mode]*servers // likewise; changed under switching, too
	crew     []*worker
	workers  []Worker
	asleep   map[string]nap     // workers that are stopped
	orders   map[string][]order // what waits for a worker, or for Holder
	tallies  []*tally           // in the order of first use
	active   []ActiveFault
	events   []Event
	failed   error

	// mu guards these too. abandoned has the stuck locks of all rounds.
	stuck     stuckFault
	abandoned []StuckLock

	stopOnce sync.Once
	stopErr  error
}

// Start starts the nodes, the store and the workers. When it returns without
// error the nodes answer and the workers run until Finish or Stop; ctx bounds
// the start only. On error nothing is left behind.
func Start(ctx context.Context, c Config) (*Demo, error) {
	c, u, err := c.withDefaults()
	if err != nil {
		return nil, err
	}
	plan, err := parseFaults(c)
	if err != nil {
		return nil, err
	}
	d := &Demo{
		config: c, started: time.Now(), links: make([]lab.Link, c.Nodes), opened: make(chan struct{}),
		asleep: make(map[string]nap), orders: make(map[string][]order), services: make(map[Mode]*servers),
	}
	d.life, d.end = context.WithCancel(context.WithoutCancel(ctx))
	if err := d.start(ctx, u, plan); err != nil {
		return nil, oneline.Join(err, d.Stop())
	}
	return d, nil
}

func (d *Demo) start(ctx context.Context, u setup, plan faults) (err error) {
	c := d.config
	if d.lab, err = lab.Start(ctx, lab.Config{Nodes: c.Nodes, Kind: c.Kind}); err != nil {
		return err
	}
	if d.store, err = store.Open(ctx, c.Store); err != nil {
		return err
	}
	// The operator has links of its own, so that evict and the clean-up also reach a partitioned node.
	if d.operator, err = d.connectOver("demo", make([]lab.Link, c.Nodes)); err != nil {
		return err
	}
	if c.SharedLocker {
		if err := d.shareLockers(); err != nil {
			return err
		}
	}
	if c.Quarantine {
		if err := d.markNodes(ctx, u); err != nil {
			return fmt.Errorf("cannot acquire a lock on the new nodes: %w", err)
		}
	}
	d.switching.Lock()
	defer d.switching.Unlock()
	if err := d.play(ctx, u.in(c.Mode), c.Mode); err != nil {
		return err
	}
	d.spawn(func() { d.eachRound((*round).arrive) })
	d.spawn(func() { d.eachRound(d.keepAuditing) })
	d.spawn(func() { d.eachRound((*round).followLeader) })
	d.spawn(func() { d.eachRound(d.followStuck) })
	d.spawn(func() { plan.run(d) })
	return nil
}

// engage starts workers until there are at least n. The caller holds switching.
func (d *Demo) engage(n int) error {
	for i := len(d.crew); i < n; i++ {
		w := &worker{demo: d, index: i, name: workerName(i), rand: rand.New(rand.NewPCG(d.config.Seed, uint64(i)))}
		var err error
		if w.client, err = d.connect(w.name); err != nil {
			return err
		}
		d.mu.Lock()
		d.crew = append(d.crew, w)
		d.workers = append(d.workers, Worker{Name: w.name, State: Idle, Since: time.Now()})
		d.mu.Unlock()
		d.spawn(func() { w.run(d.life) })
	}
	return nil
}

func workerName(i int) string { return fmt.Sprintf("worker-%d", i+1) }

func nodeName(i int) string { return fmt.Sprintf("n%d", i+1) }

// spawn runs a part of the demo. A panic in it ends the demo in order, with
// nothing left behind, instead of the program.
func (d *Demo) spawn(part func()) {
	d.running.Go(func() {
		defer func() {
			if p := recover(); p != nil {
				d.fail(fmt.Errorf("a demo goroutine panicked: %v\n%s", p, debug.Stack()))
			}
		}()
		part()
	})
}

// fail ends the demo because something went wrong that must not.
func (d *Demo) fail(err error) {
	d.mu.Lock()
	d.failed = cmp.Or(d.failed, err)
	d.mu.Unlock()
	d.end()
}

// Done is closed when the demo is over: by Finish, Stop, or a failure that
// [Demo.Err] tells.
func (d *Demo) Done() <-chan struct{} { return d.life.Done() }

// Err is why the demo ended by itself; nil if it did not.
func (d *Demo) Err() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failed
}

// Finish ends the workers, which release what they hold, counts the store for
// the last time, and returns how it all ended. The nodes go on until Stop.
func (d *Demo) Finish(ctx context.Context) (Status, error) {
	d.end()
	d.switching.Lock()
	defer d.switching.Unlock()
	d.running.Wait()
	d.endRound(ctx)
	return d.Status(), d.Err()
}

// Stop ends the workers, which release what they hold, and then the nodes and
// the store. Nothing is left running or on disk. It is idempotent.
func (d *Demo) Stop() error {
	d.stopOnce.Do(func() {
		d.end()
		// Whoever changes the mode or breaks something finishes first.
		d.switching.Lock()
		defer d.switching.Unlock()
		d.running.Wait()
		d.breaking.Lock()
		defer d.breaking.Unlock()
		if d.operator != nil {
			d.operator.close()
		}
		var errs []error
		if d.pair != nil {
			errs = append(errs, d.pair.close())
		}
		for _, s := range d.services {
			errs = append(errs, s.close())
		}
		if d.lab != nil {
			errs = append(errs, d.lab.Close())
		}
		if d.store != nil {
			errs = append(errs, d.store.Close())
		}
		d.stopErr = oneline.Join(errs...)
	})
	return d.stopErr
}

// URLs are the nodes' addresses, in order.
func (d *Demo) URLs() []string { return d.lab.URLs() }

// Kind is what the nodes are made of.
func (d *Demo) Kind() lab.Kind { return d.config.Kind }

// eventsKept is how many events are remembered.
const eventsKept = 100

// note remembers what was done.
func (d *Demo) note(text string) { d.noteEvent(Event{Text: text}) }

func (d *Demo) noteFault(fault, target, text string) {
	d.noteEvent(Event{Text: text, Fault: fault, Target: target})
}

func (d *Demo) noteEvent(e Event) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e.At = time.Now()
	d.events = append(d.events, e)
	if len(d.events) > eventsKept {
		d.events = d.events[len(d.events)-eventsKept:]
	}
}

func (d *Demo) set(w *worker, state WorkerState, resource string, fence int64, note string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	old := d.workers[w.index]
	since := time.Now()
	if old.State == state && old.Resource == resource {
		since = old.Since // only the note changed
	} else if old.State == Waiting {
		d.history.addWait(Waited{w.name, old.Resource, old.Since, since})
	}
	d.workers[w.index] = Worker{Name: w.name, State: state, Resource: resource, Fence: fence, Since: since, Note: note}
}

// sleeping notes that a worker is stopped; what it returns is closed to wake
// it.
func (d *Demo) sleeping(name string) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := nap{time.Now(), make(chan struct{})}
	d.asleep[name] = n
	return n.woken
}

func (d *Demo) awake(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.asleep, name)
}
