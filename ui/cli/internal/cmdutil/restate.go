package cmdutil

import (
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
	"dlock/ui/internal/text"
)

// restatingInspector makes statements mean for a file what they mean for a server.
type restatingInspector struct {
	Inspector
	f     *Factory
	typed inspect.Statements
	// written is the file's snapshot with the globs of its writer. match has this command's, or none for all.
	written inspect.Snapshot
	match   []string
}

func (f *Factory) restating(file Inspector, written inspect.Snapshot, match []string) Inspector {
	return restatingInspector{file, f, f.Settings.Statements, written, match}
}

func (i restatingInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := i.Inspector.Look(ctx)
	r := judge.NewRestatement(i.typed, i.written)
	s.Locks = r.Locks(s.Locks)
	if len(i.typed) > 0 {
		slices.SortStableFunc(s.Locks, inspect.CompareLocks)
	}
	if err == nil {
		i.finish(r, &s)
	}
	return s, err
}

func (i restatingInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	r := judge.NewRestatement(i.typed, i.written)
	s, err := i.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error { return emit(at, r.Locks(locks)) })
	if err == nil {
		i.finish(r, &s)
	}
	return s, err
}

func (i restatingInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := i.Inspector.Get(ctx, keys...)
	r := judge.NewRestatement(i.typed, i.written)
	s.Locks = r.Locks(s.Locks)
	r.Finish(&s)
	s.Leaders = nil // single keys say nothing about their number
	return s, err
}

// finish keeps the leaders that the command's globs select.
func (i restatingInspector) finish(r *judge.Restatement, s *inspect.Snapshot) {
	r.Finish(s)
	s.Leaders = slices.DeleteFunc(s.Leaders, func(l inspect.Leadership) bool {
		statement := inspect.Statement{Glob: l.Glob}
		return len(i.match) > 0 && !statement.IsCoveredBy(i.match)
	})
	for _, l := range s.Leaders {
		isTyped := slices.ContainsFunc(i.typed, func(one inspect.Statement) bool { return one.Glob == l.Glob && one.IsLeader() })
		if isTyped && l.Unread {
			i.f.Warnf("the file has too few leaders for %s, but may lack some keys; give --leader to the command that writes it",
				text.Argument(l.Glob))
		}
	}
}
