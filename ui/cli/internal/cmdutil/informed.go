package cmdutil

import (
	"context"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/exported"
)

// opener makes an inspector, which starts with the evidence unless that is nil.
type opener func(*exported.Evidence) Inspector

// informedInspector replaces its inspector when the exporter's evidence has arrived or changed. An inspector's
// statements and scope are fixed.
type informedInspector struct {
	link *exporterLink
	open opener
	// own reads single keys without any of this command's state, to compare the servers.
	own   Inspector
	holds *inspect.HoldLog // may be nil

	mu       sync.Mutex
	inner    Inspector
	evidence *exported.Evidence // that of inner
	// The next inspector gets these too.
	interval time.Duration
	all      inspect.Maybe[bool]
	visible  inspect.Maybe[[]string]
	// guards has the contexts of the guards that may be open.
	guards []context.Context
}

func (i *informedInspector) current() Inspector {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.inner
}

// ready returns the inspector for a read. Except in the live view, it waits for the exporter.
func (i *informedInspector) ready(ctx context.Context) Inspector {
	if !i.link.inBackground {
		i.inform(nil, i.link.await(ctx, i.own))
	}
	return i.current()
}

// inform does nothing unless the inspector still has the evidence old.
func (i *informedInspector) inform(old, evidence *exported.Evidence) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.evidence != old || evidence == old {
		return
	}
	i.evidence = evidence
	i.inner = i.open(evidence)
	if i.interval > 0 {
		i.inner.SetInterval(i.interval)
	}
	if i.all.Known {
		i.inner.SetAll(i.all.Value)
	}
	if i.visible.Known {
		i.inner.SetVisible(i.visible.Value)
	}
}

func (i *informedInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	if !i.link.inBackground {
		in := i.ready(ctx)
		return in.Watch(ctx, i.withProblems(emit))
	}
	for {
		hasChanged, err := i.watchUntilChange(ctx, emit)
		if !hasChanged {
			return err
		}
	}
}

// overlay follows [informedInspector.ready].
func (i *informedInspector) overlay() *exported.Overlay {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.link.overlay(i.evidence)
}

func (i *informedInspector) withProblems(emit func(inspect.Snapshot)) func(inspect.Snapshot) {
	problems := i.overlay()
	return func(s inspect.Snapshot) { emit(problems.AddToScan(s)) }
}

// watchUntilChange ends when it has replaced the inspector.
func (i *informedInspector) watchUntilChange(ctx context.Context, emit func(inspect.Snapshot)) (bool, error) {
	i.mu.Lock()
	have := i.evidence
	i.mu.Unlock()

	unchanged, end := context.WithCancel(ctx)
	arrived := make(chan *exported.Evidence, 1)
	go func() {
		defer end()
		evidence := i.link.awaitChange(unchanged, i.own, have)
		i.awaitGuards(unchanged)
		arrived <- evidence
	}()
	err := i.current().Watch(unchanged, i.withProblems(emit))
	hasFailed := unchanged.Err() == nil
	end()
	evidence := <-arrived
	if hasFailed || ctx.Err() != nil {
		return false, err
	}

	if i.holds != nil {
		i.holds.Reset() // only an empty log takes the statistics of other runs
	}
	i.inform(have, evidence)
	return true, nil
}

// awaitGuards lets a release end on the inspector on which it began.
func (i *informedInspector) awaitGuards(ctx context.Context) {
	for ctx.Err() == nil {
		i.mu.Lock()
		open := i.openGuards()
		i.mu.Unlock()
		if len(open) == 0 {
			return
		}
		select {
		case <-open[0].Done():
		case <-ctx.Done():
		}
	}
}

func (i *informedInspector) openGuards() []context.Context {
	return slices.DeleteFunc(slices.Clone(i.guards), func(guard context.Context) bool { return guard.Err() != nil })
}

func (i *informedInspector) Guard(ctx context.Context, keys ...string) *inspect.Guard {
	i.ready(ctx) // the guard belongs to the inspector that sends the release
	i.mu.Lock()
	i.guards = append(i.openGuards(), ctx)
	i.mu.Unlock()
	return i.current().Guard(ctx, keys...)
}

func (i *informedInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := i.ready(ctx).Look(ctx)
	if err != nil { // a key that is not listed may be held then
		s.Locks = i.overlay().AddToLocks(s.Locks)
		return s, err
	}
	return i.overlay().AddToScan(s), nil
}

func (i *informedInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	in := i.ready(ctx)
	problems := i.overlay()
	s, err := in.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		return emit(at, problems.AddToLocks(locks))
	})
	unlisted := problems.Unlisted(&s)
	if err == nil && len(unlisted) > 0 {
		err = emit(s.At, unlisted)
	}
	return s, err
}

// Get leaves the exporter's evidence out of the live view's reads, which are for releases.
func (i *informedInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := i.ready(ctx).Get(ctx, keys...)
	if i.link.inBackground {
		s.Locks = replaced(s.Locks, func(n int) *inspect.Lock { return s.Locks[n].WithoutReport() })
	} else {
		s.Locks = i.overlay().AddToLocks(s.Locks)
	}
	return s, err
}

func (i *informedInspector) Written(ctx context.Context, g *inspect.Guard) map[string]inspect.Change {
	return i.current().Written(ctx, g)
}

func (i *informedInspector) Execute(ctx context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	return i.current().Execute(ctx, p, dryRun)
}

func (i *informedInspector) Scripting(ctx context.Context, t inspect.Target) []inspect.NodeFinding {
	return i.current().Scripting(ctx, t)
}

func (i *informedInspector) Refresh() {
	i.current().Refresh()
	select {
	case i.link.recheck <- struct{}{}:
	default:
	}
}

func (i *informedInspector) SetInterval(d time.Duration) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.interval = d
	i.inner.SetInterval(d)
}

func (i *informedInspector) SetVisible(keys []string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.visible = inspect.Known(slices.Clone(keys))
	i.inner.SetVisible(keys)
}

func (i *informedInspector) SetAll(all bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.all = inspect.Known(all)
	i.inner.SetAll(all)
}
