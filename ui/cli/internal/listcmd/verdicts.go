package listcmd

import (
	"context"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// recallingInspector adds to single reads what dlock why has just found about the same locks. A release does not
// use it, since that needs proof of its own.
type recallingInspector struct {
	cmdutil.Inspector
	f *cmdutil.Factory
	// verdicts is read after the first reply, which shows the server behind a forwarded port.
	verdicts func() agecache.Verdicts
	state    *agecache.Cache
	// overlaps is nil before the first read.
	overlaps *cmdutil.OverlapNotes
	// notes date the verdicts, by key.
	notes map[string]text.Safe
	// reported dates the exporter's problems, by key.
	reported map[string]text.Safe
	// lacksWaiters says that some key may have waiters that were not seen.
	lacksWaiters bool
}

// recallVerdicts wraps the connections to servers. The result follows the output with what it rests on, or lacks.
func recallVerdicts(f *cmdutil.Factory, in cmdutil.Connections) (warn func()) {
	var all []*recallingInspector
	for i, d := range f.Deployments() {
		if in[i].State == nil {
			continue
		}
		r := &recallingInspector{
			Inspector: in[i].Inspector,
			f:         d,
			verdicts:  sync.OnceValue(in[i].State.Verdicts),
			state:     in[i].State,
			notes:     make(map[string]text.Safe),
			reported:  make(map[string]text.Safe),
		}
		in[i].Inspector = r
		all = append(all, r)
	}
	return func() {
		lacksWaiters := false
		for _, r := range all {
			r.warn()
			lacksWaiters = lacksWaiters || r.lacksWaiters && !r.hasNotes()
		}
		_, isTerminal := f.Terminal(f.Stdout)
		if lacksWaiters && isTerminal && f.Format == "table" {
			f.Warnf("one read cannot show waiters; if work is stuck, run dlock why")
		}
	}
}

func (r *recallingInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := r.Inspector.Look(ctx)
	s.Locks = r.recall(s.At, s.Locks)
	r.addUnlisted(s, err)
	return s, err
}

func (r *recallingInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := r.Inspector.Get(ctx, keys...)
	s.Locks = r.recall(s.At, s.Locks)
	return s, err
}

func (r *recallingInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	s, err := r.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		return emit(at, r.recall(at, locks))
	})
	r.addUnlisted(s, err)
	return s, err
}

func (r *recallingInspector) recall(now time.Time, locks []*inspect.Lock) []*inspect.Lock {
	r.lacksWaiters = r.lacksWaiters || slices.ContainsFunc(locks, func(l *inspect.Lock) bool {
		return l.State == inspect.Held && l.OnRedis() && !lockdesc.WaitersOf(l).AreKnown()
	})
	if len(locks) > 0 {
		r.overlapsOf(locks[0].ID.DB).Add(locks, now)
	}
	r.dateReported(now, locks)
	verdicts := r.verdicts()
	if len(verdicts) == 0 {
		return locks
	}
	locks = slices.Clone(locks)
	for i, l := range locks {
		recalled := r.f.Recall(verdicts, l, now)
		locks[i] = recalled.Lock
		printsFinding := recalled.IsRestored && r.f.Format == "text"
		if recalled.Note != "" && !printsFinding {
			r.notes[l.ID.Key] = recalled.Note
		}
	}
	return locks
}

// dateReported notes the exporter's problems, since a table has no column for their time.
func (r *recallingInspector) dateReported(now time.Time, locks []*inspect.Lock) {
	for _, l := range locks {
		p := l.ReportedProblem()
		if p != nil && r.f.Format != "text" {
			r.reported[l.ID.Key] = text.Argument(l.ID.Key) + ": " + words.ExporterHas(p, now)
		}
	}
}

// overlapsOf reads the file once. A command reads only one database.
func (r *recallingInspector) overlapsOf(db int) *cmdutil.OverlapNotes {
	if r.overlaps == nil {
		r.overlaps = r.f.NewOverlapNotes(r.state.Overlaps(db))
	}
	return r.overlaps
}

// addUnlisted follows a list of all locks.
func (r *recallingInspector) addUnlisted(s inspect.Snapshot, err error) {
	if err == nil {
		r.overlapsOf(s.Target.DB).AddUnlisted(s.At)
	}
}

func (r *recallingInspector) hasNotes() bool {
	return len(r.notes)+len(r.reported) > 0 || !r.overlaps.IsEmpty()
}

func (r *recallingInspector) warn() {
	if !slices.Contains([]string{"table", "wide", "text"}, r.f.Format) {
		return
	}
	r.f.WarnOfSome(r.reported, "the exporter also has a problem")
	r.f.WarnOfSome(r.notes, "dlock why also found a problem")
	r.overlaps.Warn()
}
