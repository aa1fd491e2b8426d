package demo

import (
	"slices"
	"time"

	"dlock/demo/lab"
)

// WorkerState is what a worker is doing.
type WorkerState string

// The worker states.
const (
	Idle    WorkerState = "idle"    // thinks before it wants a lock again
	Waiting WorkerState = "waiting" // has asked for a lock and does not have it
	Working WorkerState = "working" // inside, holding the lock
	Lost    WorkerState = "lost"    // its lock was lost while it was inside, or its write was refused
	Stopped WorkerState = "stopped" // stands still inside, as in a garbage collection
	Crashed WorkerState = "crashed" // died inside; a new process comes in its place
)

// Worker is one contending client at a moment.
type Worker struct {
	Name     string // as it stands in the lock's token
	State    WorkerState
	Resource string    // what it wants or holds, "" when idle
	Fence    int64     // the fencing token it works under, 0 when it holds nothing
	Since    time.Time // when it entered State
	Note     string    // why it is in State, in words ("needs 3 of 5, reached 2"), "" if there is nothing to add
}

// Event is something that was done to the demo.
type Event struct {
	At   time.Time
	Text string // one sentence, without a full stop
	// Fault and Target are set if one of [Faults] was done. A failover that lost a lock has
	// one more event before its own, with the lock's key as the Target.
	Fault, Target string
	// By is the fault's duration, 0 if it has none.
	By time.Duration
}

// Status is the demo at a moment. It is a copy and safe to keep.
type Status struct {
	Started  time.Time
	Kind     lab.Kind
	TTL      time.Duration
	Scenario Scenario
	// Locks are the names of what the workers lock, in an order of their
	// own.
	Locks []string
	// Holds tells by these names how the locks stand. Only [Demo.Look] fills it.
	Holds map[string]Hold
	// Since is when the present mode and scenario began, zero while Mode is "".
	Since time.Time
	// Mode is how workers are kept apart at present, "" while it is being
	// changed and after the end.
	Mode    Mode
	Store   string // the name of the database
	Workers []Worker
	Nodes   []lab.Status
	// Pair is the Redis with a replica; nil until [Replica] was first on.
	// Primary is the name of the one that clients are sent to.
	Pair    []lab.Status
	Primary string
	// Members are the servers that the demo has started for the present mode's service.
	// Leader names the member that leads the others, "" if none is known to.
	Members []lab.Status
	Leader  string
	// Table has a row for each mode of each scenario that was on, in the
	// order in which they first were.
	Table []ModeTally
	// Faults are those that last, oldest first, and then those of workers,
	// stopped or about to be; Events the newest things that were done, oldest
	// first.
	Faults []ActiveFault
	Events []Event
	// Inside are the visits of the last seconds, at most 2000; those that are
	// on come last.
	Inside []Visit
	// Waits, Renewals and Healed go back as far. Waits that still last are in Workers.
	Waits    []Waited
	Renewals []Renewal
	Healed   []HealedFault
	// Sale is the current flash sale, of the first product if there are several.
	Sale Sale
	// Stuck is the latest stuck lock since the present mode began, or zero.
	Stuck StuckLock
	// Circle is the deadlock of this moment, nil if there is none.
	Circle Circle
	// Grants counts visits, Contended the waits that found somebody else
	// inside, NoQuorum the attempts that failed for want of nodes, Losses the
	// locks lost while held, and Violations the moments in which two workers
	// were inside one resource under locks that both believed in, over all
	// modes.
	Grants, Contended, NoQuorum, Losses, Violations uint64
}

// Broken says in a sentence each what a mode promised and did not hold.
func (s Status) Broken() []string {
	var all []string
	for _, t := range s.Table {
		all = append(all, t.Broken...)
	}
	return all
}

// insideWindow is how far back Status.Inside goes.
const insideWindow = 20 * time.Second

// Status returns a copy of what is going on. It does not wait for nodes or the
// store.
func (d *Demo) Status() Status {
	s := Status{
		Started: d.started, Kind: d.config.Kind, Store: d.store.Name(),
		Nodes: d.lab.Status(), Inside: d.checker.since(time.Now().Add(-insideWindow)),
	}
	s.Circle = d.checker.circle()
	d.mu.Lock()
	r := d.round
	if r != nil {
		s.Mode, s.Since = d.mode, r.started
		s.Members, s.Leader = r.servers.status()
	}
	s.Scenario, s.TTL, s.Locks = d.setup.Scenario, d.setup.ttl, d.setup.names()
	s.Workers = append(s.Workers, d.workers[:min(d.setup.workers, len(d.workers))]...)
	s.Faults = append(append(s.Faults, d.active...), d.suffering()...)
	s.Stuck = d.stuck.StuckLock
	s.Events = append(s.Events, d.events...)
	if d.pair != nil {
		s.Pair, s.Primary = d.pair.lab.Status(), d.pair.primary().Name()
	}
	d.history.fill(&s)
	tallies := slices.Clone(d.tallies)
	d.mu.Unlock()
	if r != nil {
		s.Sale = r.currentSale()
	}
	for _, one := range tallies {
		t := one.summary()
		s.Table = append(s.Table, t)
		s.Grants += t.Operations
		s.Contended += t.Contended
		s.NoQuorum += t.NoQuorum
		s.Losses += t.Losses
		s.Violations += t.Violations
	}
	return s
}
