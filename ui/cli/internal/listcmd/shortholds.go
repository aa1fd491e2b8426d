package listcmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
)

// One read cannot tell a dead holder's lock without a TTL from a job of a few seconds. So a check watches such a hold
// before it fails for it, and leaves it out if it ends. If it stays, the exporter may by then have seen it begin.

const (
	// shortHold is the longest that a check waits, and the age from which it does not.
	shortHold         = inspect.LongWait
	shortHoldInterval = 250 * time.Millisecond
	// maxAwaitedHolds bounds the work of that watch. Further holds fail the check as they were read.
	maxAwaitedHolds = 1000
)

// awaitingInspector leaves out the holds without a TTL that would fail a check, and that end within shortHold.
type awaitingInspector struct {
	cmdutil.Inspector
	f      *cmdutil.Factory
	nodes  *cmdutil.Connection
	failOn []string
	scan   inspect.Progress // of the Look, which a Stream follows if there are very many locks
	// onEnd gets the key of each hold that is left out.
	onEnd func(key string)
}

func (n *awaitingInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := n.Inspector.Look(ctx)
	n.scan = s.Scan
	if err != nil {
		return s, err
	}
	awaited := make(awaitedHolds)
	n.setAside(s.At, s.Locks, awaited)
	s.Locks = n.await(ctx, awaited, s.Locks)
	return s, ctx.Err()
}

func (n *awaitingInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	awaited := make(awaitedHolds)
	s, err := n.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		n.setAside(at, locks, awaited)
		return emit(at, awaited.deleteFrom(locks))
	})
	if len(awaited) == 0 {
		return s, err
	}
	locks := slices.SortedFunc(maps.Values(awaited), inspect.CompareLocks)
	if err == nil {
		locks = n.await(ctx, awaited, locks)
	}
	return s, cmp.Or(err, emit(s.At, locks), ctx.Err())
}

// awaitedHolds has locks by key, as they were first read.
type awaitedHolds map[string]*inspect.Lock

// deleteFrom does not change the slice.
func (h awaitedHolds) deleteFrom(locks []*inspect.Lock) []*inspect.Lock {
	if len(h) == 0 {
		return locks
	}
	return slices.DeleteFunc(slices.Clone(locks), func(l *inspect.Lock) bool { return h[l.ID.Key] != nil })
}

func (n *awaitingInspector) setAside(now time.Time, locks []*inspect.Lock, awaited awaitedHolds) {
	for _, l := range locks {
		if len(awaited) < maxAwaitedHolds && n.mayBeShortHold(now, l) {
			awaited[l.ID.Key] = l.Clone()
		}
	}
}

// mayBeShortHold reports whether a lock fails the check only for lack of a TTL, and is not known to be old.
func (n *awaitingInspector) mayBeShortHold(now time.Time, l *inspect.Lock) bool {
	if !l.OnRedis() || !l.Has(inspect.NoExpiry) {
		return false
	}
	since := l.Age(now).Latest
	if !since.IsZero() && now.Sub(since) >= shortHold {
		return false
	}

	s := inspect.Snapshot{At: now, Scan: n.scan}
	failing := slices.DeleteFunc(slices.Clone(n.failOn), func(word string) bool { return !s.FailsCheck(l, word) })
	hasOtherReason := func(word string) bool {
		isItsProblem := word == inspect.WordProblem && l.Status().Name == inspect.StatusNoExpiry
		return word != string(inspect.NoExpiry) && !isItsProblem
	}
	return len(failing) > 0 && !slices.ContainsFunc(failing, hasOtherReason)
}

// await returns the locks without the awaited holds that end, and with the exporter's latest evidence on the others.
func (n *awaitingInspector) await(ctx context.Context, awaited awaitedHolds, locks []*inspect.Lock) []*inspect.Lock {
	ended := n.awaitEnds(ctx, awaited)
	locks = ended.deleteFrom(locks)
	for key := range ended {
		n.onEnd(key)
	}
	maps.DeleteFunc(awaited, func(key string, _ *inspect.Lock) bool { return ended[key] != nil })
	later := n.askExporterAgain(ctx, slices.Sorted(maps.Keys(awaited)))
	if len(later) == 0 {
		return locks
	}

	updated := make([]*inspect.Lock, 0, len(locks))
	for _, first := range locks {
		l := later[first.ID.Key]
		switch {
		case l == nil || awaited[first.ID.Key] == nil:
			updated = append(updated, first)
		case hasEnded(first, l):
			n.onEnd(first.ID.Key)
		case l.State != inspect.Held: // a failed read does not replace a complete one
			updated = append(updated, first)
		default:
			l = l.Clone()
			l.OnlyFound = first.OnlyFound
			updated = append(updated, l)
		}
	}
	slices.SortStableFunc(updated, inspect.CompareLocks)
	return updated
}

// askExporterAgain reads keys with new evidence, since their holds may have begun after the poll that the exporter first
// reported. It is nil without that evidence.
func (n *awaitingInspector) askExporterAgain(ctx context.Context, keys []string) map[string]*inspect.Lock {
	if len(keys) == 0 || !n.f.HasExporterEvidence() || ctx.Err() != nil {
		return nil
	}
	n.f.AskExporterForKeys(keys, false)
	only := n.f.OnlyKeys(n.nodes, keys)
	if only == nil {
		return nil
	}
	s, err := only.Get(ctx, keys...)
	if err != nil || !n.f.HasExporterEvidence() {
		return nil
	}
	return cmdutil.LocksByKey(s.Locks)
}

// awaitEnds returns the holds that it has seen end. It polls, since reading the values as often would reset their idle
// times, and look like a waiter to other dlock processes.
func (n *awaitingInspector) awaitEnds(ctx context.Context, awaited awaitedHolds) (ended awaitedHolds) {
	keys := slices.Sorted(maps.Keys(awaited))
	only := n.f.OnlyKeys(n.nodes, keys)
	if only == nil {
		return nil
	}
	_, announces := n.f.Terminal(n.f.Stderr)
	if announces {
		n.f.Warnf("watching %s without a TTL for up to %s, in case of a short hold", output.Count(len(keys), "lock"), shortHold)
	}

	only.SetInterval(shortHoldInterval * time.Duration(1+3*len(keys)/maxAwaitedHolds))
	only.SetVisible(keys) // so that each poll reads their idle times, which show a new holder
	watching, stop := context.WithTimeout(ctx, shortHold)
	defer stop()
	ended = make(awaitedHolds)
	recordEnds := func(locks []*inspect.Lock) {
		for _, later := range locks {
			first := awaited[later.ID.Key]
			if first != nil && hasEnded(first, later) {
				ended[later.ID.Key] = first
			}
		}
	}
	hasScanned := false
	_ = only.Watch(watching, func(s inspect.Snapshot) { // it ends with its context
		recordEnds(s.Locks)
		if !hasScanned && !s.Blind() {
			hasScanned = true
			recordEnds(getUnlisted(watching, only, keys, s))
		}
		if len(ended) == len(awaited) {
			stop()
		}
	})
	return ended
}

// getUnlisted reads the keys that a first scan lacks. Most are gone, but only a read shows that. It is nil after an error.
func getUnlisted(ctx context.Context, in cmdutil.Inspector, keys []string, scanned inspect.Snapshot) []*inspect.Lock {
	listed := cmdutil.LocksByKey(scanned.Locks)
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return listed[key] != nil })
	if len(keys) == 0 {
		return nil
	}
	s, err := in.Get(ctx, keys...)
	if err != nil {
		return nil
	}
	return s.Locks
}

// hasEnded reports whether a later read shows that a hold without a TTL is over, or has got one.
func hasEnded(first, later *inspect.Lock) bool {
	if later.State != inspect.Held {
		return later.State == inspect.Expired
	}
	staysStored := func(was inspect.Owner) bool {
		token := first.StoredToken(was.Token)
		return slices.ContainsFunc(later.Owners, func(o inspect.Owner) bool { return later.StoredToken(o.Token) == token })
	}
	knowsOwners := len(first.Owners) > 0 && len(later.Owners) > 0 && !first.MoreOwners() && !later.MoreOwners()
	hasOtherHolder := knowsOwners && !slices.ContainsFunc(first.Owners, staysStored)
	return hasOtherHolder || !later.Expiry.Never
}
