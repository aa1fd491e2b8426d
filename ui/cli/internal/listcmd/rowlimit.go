package listcmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
)

// healthyRowsOfGroup bounds a group outside the globs. It may be thousands of flags, which would bury the other locks.
const healthyRowsOfGroup = 10

// shorteningInspector counts the healthy locks beyond healthyRowsOfGroup instead of listing them.
type shorteningInspector struct{ cmdutil.Inspector }

func (n shorteningInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := n.Inspector.Look(ctx)
	rows := rowLimiter{healthy: make(map[string]int)}
	s.Locks = rows.keep(s.At, s.Locks)
	rows.addOmittedTo(&s.Scan)
	return s, err
}

func (n shorteningInspector) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	rows := rowLimiter{healthy: make(map[string]int)}
	s, err := n.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		return emit(at, rows.keep(at, locks))
	})
	rows.addOmittedTo(&s.Scan)
	return s, err
}

// rowLimiter counts the rows of one list.
type rowLimiter struct {
	healthy                       map[string]int // by group
	omittedLocks, omittedPossible int
}

// keep prefers the oldest locks of a group, since one of those may be stuck.
func (g *rowLimiter) keep(now time.Time, locks []*inspect.Lock) []*inspect.Lock {
	since := make(map[*inspect.Lock]time.Time, len(locks))
	for _, l := range locks {
		since[l] = cmp.Or(l.Age(now).Since(), now)
	}
	oldestFirst := slices.Clone(locks)
	slices.SortStableFunc(oldestFirst, func(a, b *inspect.Lock) int { return since[a].Compare(since[b]) })
	kept := make(map[*inspect.Lock]bool)
	for _, l := range oldestFirst {
		switch {
		case g.admit(l):
			kept[l] = true
		case l.Sure():
			g.omittedLocks++
		default:
			g.omittedPossible++
		}
	}
	return slices.DeleteFunc(slices.Clone(locks), func(l *inspect.Lock) bool { return !kept[l] })
}

func (g *rowLimiter) admit(l *inspect.Lock) bool {
	healthy := []inspect.Status{{Name: inspect.StatusHeld}, {Name: inspect.StatusHot}, {Name: inspect.StatusPerhaps}}
	needsRow := !slices.Contains(healthy, l.Status()) || len(l.WaiterList) > 0
	if needsRow || !l.OnlyFound {
		return true
	}
	group := dialect.GroupOf(l.ID.Key)
	g.healthy[group]++
	return g.healthy[group] <= healthyRowsOfGroup
}

func (g *rowLimiter) addOmittedTo(scan *inspect.Progress) {
	scan.Others += g.omittedLocks
	scan.MorePossible += g.omittedPossible
}
