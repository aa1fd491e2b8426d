package listcmd

import (
	"context"
	"errors"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
)

// searchingInspector adds the locks under other names to a Stream, which finds only the chosen keys. They come from
// the Look that has found too many of those.
type searchingInspector struct {
	cmdutil.Inspector
	found *inspect.Snapshot // of that Look
}

func (n *searchingInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := n.Inspector.Look(ctx)
	if errors.Is(err, inspect.ErrTooMany) {
		n.found = new(s)
		s.Locks = nil
	}
	return s, err
}

func (n *searchingInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	if n.found == nil {
		s, err := n.Look(ctx)
		if err == nil {
			err = emit(s.At, s.Locks)
		}
		if n.found == nil {
			s.Locks = nil
			return s, err
		}
	}

	found := *n.found
	n.found = nil
	emitted := make(map[string]bool, len(found.Locks))
	for _, l := range found.Locks {
		emitted[l.ID.Key] = true
	}
	if err := emit(found.At, found.Locks); err != nil {
		return found, err
	}
	found.Locks = nil

	s, err := n.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		isEmitted := func(l *inspect.Lock) bool { return emitted[l.ID.Key] }
		if slices.ContainsFunc(locks, isEmitted) {
			locks = slices.DeleteFunc(slices.Clone(locks), isEmitted)
		}
		return emit(at, locks)
	})
	found.Scan.Keys = max(found.Scan.Keys, s.Scan.Keys)
	found.Scan.Cut = found.Scan.Cut || s.Scan.Cut
	s.Scan = found.Scan
	s.Complete = s.Complete && found.Complete
	return s, err
}
