package harness

import (
	"context"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
)

// FakeInspector returns the given snapshot, and records its calls.
type FakeInspector struct {
	cmdutil.Inspector // nil: a method that a test did not expect panics
	Snapshot          inspect.Snapshot
	Err               error
	OnExecute         func(inspect.Plan) inspect.Result
	OnLook            func()
	// Later replaces Snapshot after the first call of Get, unless it is nil.
	Later *inspect.Snapshot
	// OnWatch implements Watch.
	OnWatch func(ctx context.Context, emit func(inspect.Snapshot)) error

	mu       sync.Mutex
	Asked    [][]string
	Executed []inspect.Plan
	Dry      []bool
	Closed   int
}

func (f *FakeInspector) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	s, err := f.Look(ctx)
	locks := s.Locks
	s.Locks = nil
	if emitErr := emit(s.At, locks); emitErr != nil {
		return s, emitErr
	}
	return s, err
}

func (f *FakeInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	if f.OnLook != nil {
		f.OnLook()
	}
	return f.Snapshot, f.Err
}

func (f *FakeInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	f.mu.Lock()
	f.Asked = append(f.Asked, keys)
	again := len(f.Asked) > 1
	f.mu.Unlock()
	if f.OnLook != nil {
		f.OnLook()
	}
	if again && f.Later != nil {
		return *f.Later, f.Err
	}
	return f.Snapshot, f.Err
}

func (f *FakeInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	return f.OnWatch(ctx, emit)
}

func (f *FakeInspector) Execute(_ context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	f.mu.Lock()
	f.Executed = append(f.Executed, p)
	f.Dry = append(f.Dry, dryRun)
	f.mu.Unlock()
	if dryRun {
		return inspect.Result{Plan: p, DryRun: true, Outcome: inspect.OutNotSent, At: clitest.Now}
	}
	r := inspect.Result{Plan: p, Outcome: inspect.OutReleased, Freed: true, At: clitest.Now, Took: 12 * time.Millisecond}
	if f.OnExecute != nil {
		r = f.OnExecute(p)
		r.Plan = p
		r.At = clitest.Now
	}
	return r
}

func (f *FakeInspector) Guard(context.Context, ...string) *inspect.Guard { return nil }

func (f *FakeInspector) Written(context.Context, *inspect.Guard) map[string]inspect.Change {
	return nil
}

func (f *FakeInspector) Scripting(context.Context, inspect.Target) []inspect.NodeFinding {
	return nil
}

// Answering returns a fake whose releases give their steps these outcomes in rotation. The first is also the
// outcome of the whole release.
func Answering(s inspect.Snapshot, outcomes ...inspect.Outcome) *FakeInspector {
	return &FakeInspector{Snapshot: s, OnExecute: func(p inspect.Plan) inspect.Result {
		r := inspect.Result{Outcome: outcomes[0], Freed: outcomes[0] == inspect.OutReleased, Took: 12_000_000}
		for i, step := range p.Steps {
			n := inspect.NodeOutcome{Node: step.Node, Key: step.Key, Outcome: outcomes[i%len(outcomes)], Expiry: step.Expiry}
			switch n.Outcome {
			case inspect.OutRefused:
				n.Detail = "NOPERM\x1b[2J no permissions"
			case inspect.OutNotReached:
				n.Detail = "connection refused"
			}
			r.Nodes = append(r.Nodes, n)
		}
		return r
	}}
}

// Outcomes makes a result with one outcome per node.
func Outcomes(sum inspect.Outcome, freed bool, nodes ...inspect.Outcome) func(inspect.Plan) inspect.Result {
	return func(inspect.Plan) inspect.Result {
		r := inspect.Result{Outcome: sum, Freed: freed, Took: 12 * time.Millisecond}
		for i, o := range nodes {
			n := inspect.NodeOutcome{Node: "n" + string(rune('1'+i)), Outcome: o}
			switch o {
			case inspect.OutNotReached:
				n.Detail = "connection refused"
				n.Expiry = clitest.ExpiresIn(12 * time.Second)
			case inspect.OutRefused:
				n.Detail = "NOPERM this user has no permissions"
				n.Expiry = clitest.Never
			}
			r.Nodes = append(r.Nodes, n)
		}
		return r
	}
}

// Emitting returns a fake whose Watch emits these snapshots, and then waits until it is cancelled.
func Emitting(steps ...inspect.Snapshot) *FakeInspector {
	return &FakeInspector{OnWatch: func(ctx context.Context, emit func(inspect.Snapshot)) error {
		for _, s := range steps {
			emit(s)
		}
		<-ctx.Done()
		return ctx.Err()
	}}
}
