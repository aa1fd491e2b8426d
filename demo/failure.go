package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore/oneline"
)

// Failure is a classic failure of distributed locks. [Demo.Reproduce] runs it with or without its fix.
type Failure struct {
	Name, Title string
	// Intro gives the background in one or two sentences.
	Intro string
	// Broken and Fixed are the titles of the two runs.
	Broken, Fixed string

	// play sends the requests one after the other, so that their order does not depend on timing.
	play func(ctx context.Context, r *recorder, fixed bool) error
}

// Failures are all classic failures, in the order of the menu.
var Failures = []Failure{
	{
		Name: "failover", Title: "A failover results in two holders", play: playFailover,
		Intro: "Alice and Bob each sell one of 10 phones under a lock. " +
			"Replication is asynchronous, so a failover can lose the lock. Redlock uses no replicas.",
		Broken: "primary and replica", Fixed: "Redlock on 5 independent nodes",
	},
	{
		Name: "clock", Title: "A node's clock jumps ahead", play: playClock,
		Intro: "Alice and Bob each sell one of 10 phones under a lock that needs 3 of 5 nodes. " +
			"Each node expires its key by its own clock.",
		Broken: "Redlock without fencing tokens", Fixed: "Redlock with fencing tokens",
	},
	{
		Name: "paused-holder", Title: "A paused holder sends a stale write", play: playPausedHolder,
		Intro: "Alice and Bob each sell one of 10 phones under a lock. " +
			"A paused process cannot renew its lock, and does not notice that the lock expires.",
		Broken: "Redlock without fencing tokens", Fixed: "Redlock with fencing tokens",
	},
	{
		Name: "plain-del", Title: "A plain DEL removes another client's lock", play: playPlainDel,
		Intro: "Bob and Carol each sell one of 10 phones under a single-node lock. " +
			"Alice acquires it first, and her work takes longer than the TTL.",
		Broken: "release with DEL", Fixed: "release with compare-and-delete",
	},
	{
		Name: "pool", Title: "Database locks exhaust a connection pool", play: playPool,
		Intro: "10 buyers contend for one row. " +
			"They share a pool of 10 database connections with the rest of the shop, including its home page.",
		Broken: "wait in the database", Fixed: "wait in Redis",
	},
	{
		Name: "split-vote", Title: "Two clients race and split the votes", play: playSplitVote,
		Intro: "Alice and Bob race for a free lock, to run a job once. It needs 3 of 5 votes, and n3 is down. " +
			"The demo delays their requests to set the order of arrival.",
		Broken: "one attempt each", Fixed: "back off and retry",
	},
}

// Trace is what happened in one run of a [Failure].
type Trace struct {
	// On names the servers that it ran on.
	On string
	// Lanes name the servers, clients and storage that take part.
	Lanes []string
	Steps []TraceStep
	// Code is the source code that the run is about, if any.
	Code string
	// Result is the outcome, read from the storage. Damaged says that it is wrong.
	Result  string
	Damaged bool

	// moments has the tour's picture of each step.
	moments []Moment
}

// TraceStep is one event of a [Trace].
type TraceStep struct {
	// At is the time since the first step.
	At   time.Duration
	Text string
	// From and To are the lanes between which a request was sent, "" if none was.
	From, To string
	// Cells has the state of each lane after the step.
	Cells []TraceCell
}

// TraceCell is the state of one lane.
type TraceCell struct {
	State LaneState
	Label string
}

// LaneState says how a lane is drawn.
type LaneState int

// The states of a lane.
const (
	LaneIdle   LaneState = iota
	LaneHolds            // a node stores the lock, or a client holds it
	LanePaused           // a client does not run
	LaneDown             // a node is down
	LaneHarm             // what the lock should have prevented
)

// reproduceLimit bounds a run with all its attempts.
const reproduceLimit = time.Minute

// errTooSlow means that an expected state did not occur, or ended before it was read.
var errTooSlow = errors.New("not observed; the machine may be too busy")

// Reproduce runs one of [Failures] on servers and storage of its own, which it removes before
// it returns. The workers are not affected. A run takes up to a few seconds.
func (d *Demo) Reproduce(ctx context.Context, name string, fixed bool) (Trace, error) {
	f, err := findFailure(name)
	if err != nil {
		return Trace{}, err
	}

	// Stop takes this lock too, so it returns only when the servers of the run are gone.
	d.switching.Lock()
	defer d.switching.Unlock()
	if d.life.Err() != nil {
		return Trace{}, errStopped
	}

	ctx, cancel := context.WithTimeout(ctx, reproduceLimit)
	defer cancel()
	defer context.AfterFunc(d.life, cancel)()
	return f.reproduce(ctx, d.config, fixed)
}

func findFailure(name string) (Failure, error) {
	i := slices.IndexFunc(Failures, func(f Failure) bool { return f.Name == name })
	if i < 0 {
		names := listed(Failures, func(f Failure) string { return f.Name })
		return Failure{}, fmt.Errorf("unknown failure; use %s", names)
	}
	return Failures[i], nil
}

// reproduce uses the given nodes, which are of c.Kind, where it can, and otherwise starts its own.
func (f Failure) reproduce(ctx context.Context, c Config, fixed bool, nodes ...*lab.Node) (Trace, error) {
	for attempt := 1; ; attempt++ {
		r := &recorder{kind: c.Kind, given: nodes, storeURL: c.Store, ttl: time.Duration(attempt) * 2 * time.Second}
		if err := r.run(ctx, f, fixed); !tooBusy(err) || ctx.Err() != nil {
			return r.trace, err
		}
	}
}

// recorder collects the trace of one attempt.
type recorder struct {
	kind     lab.Kind
	given    []*lab.Node
	storeURL string
	// ttl is for locks that have to expire during the run.
	ttl time.Duration

	trace    Trace
	cells    []TraceCell
	started  time.Time
	cleanups []func() error
}

func (r *recorder) close() (err error) {
	for _, cleanup := range slices.Backward(r.cleanups) {
		err = oneline.Join(err, cleanup())
	}
	return err
}

func (r *recorder) run(ctx context.Context, f Failure, fixed bool) (err error) {
	defer func() { err = oneline.Join(err, r.close()) }()
	return f.play(ctx, r, fixed)
}

// cleanup registers what to do after the attempt, in reverse order.
func (r *recorder) cleanup(do func() error) { r.cleanups = append(r.cleanups, do) }

func (r *recorder) lanes(names ...string) {
	r.trace.Lanes = append(r.trace.Lanes, names...)
	r.cells = append(r.cells, make([]TraceCell, len(names))...)
}

// set changes a lane from the next step on.
func (r *recorder) set(lane string, state LaneState, label string) {
	r.cells[slices.Index(r.trace.Lanes, lane)] = TraceCell{state, label}
}

// step records the lanes as they are. from and to may be "".
func (r *recorder) step(from, to, format string, args ...any) {
	if r.started.IsZero() {
		r.started = time.Now()
	}
	r.trace.Steps = append(r.trace.Steps, TraceStep{
		At:    time.Since(r.started),
		Text:  fmt.Sprintf(format, args...),
		From:  from,
		To:    to,
		Cells: slices.Clone(r.cells),
	})
}
