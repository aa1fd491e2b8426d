package doctorcmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/words"
)

// One read cannot see clients that poll, nor that a holder has stopped renewing. So doctor
// watches the locks that could block clients for long, until it has the live view's verdict.

const (
	// A key that has been idle for longer than polledIdle is not polled. It cannot be shorter:
	// the first two reads of the value hide other accesses for a few seconds.
	polledIdle = 6 * time.Second
	// pollingShows is how long it takes to tell polling from other accesses.
	pollingShows = 15 * time.Second
	// defaultWatch lets a polled lock go without a renewal for 45 s.
	defaultWatch = 50 * time.Second
	maxWatched   = 200
)

// mayBlock reports whether a lock has a long TTL or none, and no sign of its holder or a verdict yet.
func mayBlock(l *inspect.Lock, now time.Time) bool {
	_, stuck := l.StuckFinding()
	if !l.Suspect(now) || stuck || l.Muted {
		return false
	}
	return l.Renewals == 0 && !l.UsuallyExpires()
}

// showsMore reports whether a watch has found something that one read of the lock may lack.
func showsMore(l *inspect.Lock) bool {
	return l.Demand().Any() || l.Renewals > 0 || l.Status().Problem()
}

// awaitsLocks reports whether a later snapshot is likely to have locks that this one lacks. A node that is down,
// or is one shard of a cluster, keeps a snapshot blind however long the watch lasts.
func awaitsLocks(s inspect.Snapshot) bool {
	awaitsNode := slices.ContainsFunc(s.Target.Nodes, func(n inspect.NodeStatus) bool {
		return n.State == inspect.NodePending
	})
	isScanning := s.Scan.Passes == 0 || s.Scan.Pending > 0
	return s.Blind() && (awaitsNode || isScanning)
}

// watchWaiters replaces the locks of s that may block clients by what a watch finds of them.
func watchWaiters(
	ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, s *inspect.Snapshot, limit time.Duration,
) error {
	// Only the first read can rule out clients that poll, since on older servers it resets the idle time.
	locks := slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool {
		return !mayBlock(l, s.At) || l.WasUntouchedFor(polledIdle)
	})
	slices.SortStableFunc(locks, func(a, b *inspect.Lock) int { return cmp.Compare(a.Idle.Value, b.Idle.Value) })
	var keys []string
	for _, l := range locks[:min(len(locks), maxWatched)] {
		keys = append(keys, l.ID.Key)
	}
	only := f.OnlyKeys(in, keys)
	if only == nil || limit == 0 {
		return nil
	}
	if len(locks) > maxWatched {
		f.Warnf("only %d of %d locks with a long TTL or none are checked for waiters; give a glob to check others, or run dlock who",
			maxWatched, len(locks))
	}

	only.SetVisible(keys) // a user waits for the result, so each poll is to read them in full
	watching, stop := context.WithTimeout(ctx, limit)
	defer stop()
	watched := make(map[string]*inspect.Lock) // a lock that has ended is not in later snapshots
	var nodeFailed bool
	_, announce := f.Terminal(f.Stderr)
	_ = only.Watch(watching, func(now inspect.Snapshot) { // it ends with its context
		early := now.At.Sub(s.At) < pollingShows
		open := 0
		for _, l := range now.Locks {
			justAccessed := l.Idle.Known && l.Idle.Value <= polledIdle
			mayHaveWaiters := l.Demand().Any() || early && justAccessed
			if mayBlock(l, now.At) && mayHaveWaiters {
				open++
			}
		}
		maps.Copy(watched, cmdutil.LocksByKey(now.Locks))
		nodeFailed = len(words.Failed(now.Target)) > len(words.Failed(s.Target))
		if nodeFailed || open == 0 && !awaitsLocks(now) {
			stop()
		} else if announce && open > 0 {
			announce = false
			f.Warnf("watching %s for waiters and renewals, for up to %s; --watch 0 skips this",
				output.Count(open, "lock"), limit)
		}
	})

	if nodeFailed { // the first read would report the node as up
		again, err := look(ctx, f, in)
		*s = again
		return cmdutil.SnapshotError(ctx, again, err)
	}
	mergeWatched(s, watched)
	return ctx.Err()
}

// mergeWatched replaces the locks of s about which a watch has shown more.
func mergeWatched(s *inspect.Snapshot, watched map[string]*inspect.Lock) {
	s.Locks = slices.Clone(s.Locks)
	leaking := make(map[string]bool) // the watch of a part of such a group would report its leak again
	for _, l := range s.Locks {
		if l.Status().Name == inspect.StatusLeak {
			leaking[dialect.GroupOf(l.ID.Key)] = true
		}
	}

	for i, l := range s.Locks {
		later := watched[l.ID.Key]
		if later == nil || !later.IsCertain() {
			continue
		}
		if showsMore(later) && (later.Demand().Any() || !leaking[dialect.GroupOf(l.ID.Key)]) {
			s.Locks[i] = later
		} else if l.Status().Name == inspect.StatusNoExpiry && !later.Status().Problem() {
			s.Locks[i] = asYoung(l)
		}
	}
}

// asYoung returns a copy of a lock without a TTL whose hold has ended during the watch, with the
// severity of a young one.
func asYoung(l *inspect.Lock) *inspect.Lock {
	out := *l
	out.Findings = slices.DeleteFunc(slices.Clone(l.Findings), func(f inspect.Finding) bool {
		return f.ID != evidence.FindingNoExpiry
	})
	for i := range out.Findings {
		out.Findings[i].Severity = inspect.Low
	}
	return &out
}
