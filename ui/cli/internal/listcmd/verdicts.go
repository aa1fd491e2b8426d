package listcmd

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/agecache"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/text"
)

// recallingInspector adds to single reads what dlock why has just found about the same locks. A release does not
// use it, since that needs proof of its own.
type recallingInspector struct {
	cmdutil.Inspector
	f *cmdutil.Factory
	// verdicts is read after the first reply, which shows the server behind a forwarded port.
	verdicts func() agecache.Verdicts
	state    *agecache.Cache
	// overlaps has those whose locks no read has returned yet.
	overlaps        agecache.Overlaps
	hasReadOverlaps bool
	// notes date the verdicts, and overlapNotes the risk of two holders, by key.
	notes, overlapNotes map[string]text.Safe
	// unlistedNote is about the overlaps of keys that a list of all locks lacks.
	unlistedNote text.Safe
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
			Inspector:    in[i].Inspector,
			f:            d,
			verdicts:     sync.OnceValue(in[i].State.Verdicts),
			state:        in[i].State,
			notes:        make(map[string]text.Safe),
			overlapNotes: make(map[string]text.Safe),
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
	r.noteUnlisted(s, err)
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
	r.noteUnlisted(s, err)
	return s, err
}

func (r *recallingInspector) recall(now time.Time, locks []*inspect.Lock) []*inspect.Lock {
	r.lacksWaiters = r.lacksWaiters || slices.ContainsFunc(locks, func(l *inspect.Lock) bool {
		return l.State == inspect.Held && l.OnRedis() && !lockdesc.WaitersOf(l).AreKnown()
	})
	r.noteOverlaps(now, locks)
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

// overlapsOf reads the file once. A command reads only one database.
func (r *recallingInspector) overlapsOf(db int) agecache.Overlaps {
	if !r.hasReadOverlaps {
		r.overlaps = r.state.Overlaps(db)
		r.hasReadOverlaps = true
	}
	return r.overlaps
}

func (r *recallingInspector) noteOverlaps(now time.Time, locks []*inspect.Lock) {
	for _, l := range locks {
		overlaps := r.overlapsOf(l.ID.DB)
		if len(overlaps) == 0 {
			return
		}
		note := r.f.RecallOverlap(overlaps, l, now)
		if note != "" {
			r.overlapNotes[l.ID.Key] = note
		}
		overlaps.Remove(l.ID.Key)
	}
}

// noteUnlisted counts the overlaps of locks that are free just now, or that only their use reveals. The file has no
// names, so it cannot tell whether they match a glob.
func (r *recallingInspector) noteUnlisted(s inspect.Snapshot, err error) {
	if err != nil || len(r.f.Settings.TypedMatch) > 0 {
		return
	}
	times := slices.Collect(maps.Values(r.overlapsOf(s.Target.DB)))
	if len(times) > 0 {
		locks := text.Clean(output.Count(len(times), "unlisted lock"))
		r.unlistedNote = cmdutil.OverlapNote(locks, slices.MaxFunc(times, time.Time.Compare), s.At)
	}
}

func (r *recallingInspector) hasNotes() bool {
	return len(r.notes)+len(r.overlapNotes) > 0 || r.unlistedNote != ""
}

func (r *recallingInspector) warn() {
	if !slices.Contains([]string{"table", "wide", "text"}, r.f.Format) {
		return
	}
	r.warnOfSome(r.notes, "a problem")
	r.warnOfSome(r.overlapNotes, "a risk of two holders")
	if r.unlistedNote != "" {
		r.f.Warnf("%s", r.unlistedNote)
	}
}

func (r *recallingInspector) warnOfSome(notes map[string]text.Safe, found string) {
	keys := slices.Sorted(maps.Keys(notes))
	for _, key := range keys[:min(maxNamedKeys, len(keys))] {
		r.f.Warnf("%s", notes[key])
	}
	if len(keys) > maxNamedKeys {
		r.f.Warnf("dlock why also found %s on %s", found, output.Count(len(keys)-maxNamedKeys, "other lock"))
	}
}
