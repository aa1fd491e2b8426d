package cmdutil

import (
	"context"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/mute"
)

// muting applies --mute to all that an inspector returns.
func (f *Factory) muting(in Inspector) Inspector {
	if len(f.Settings.Mute) == 0 {
		return in
	}
	return mutingInspector{in, mute.Globs(f.Settings.Mute)}
}

type mutingInspector struct {
	Inspector
	rule mute.Rule
}

func (m mutingInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := m.Inspector.Look(ctx)
	return m.rule.Snapshot(s), err
}

func (m mutingInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := m.Inspector.Get(ctx, keys...)
	return m.rule.Snapshot(s), err
}

func (m mutingInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	return m.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		return emit(at, m.rule.Snapshot(inspect.Snapshot{Locks: locks}).Locks)
	})
}

func (m mutingInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	muted := m.rule.Series()
	return m.Inspector.Watch(ctx, func(s inspect.Snapshot) { emit(muted(s)) })
}
