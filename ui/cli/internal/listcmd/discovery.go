package listcmd

import (
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/lockdesc"
)

const (
	// maxKeysToWiden is the size of a database in which a second search takes only a few round trips.
	maxKeysToWiden = 10_000
	// healthyRowsOfGroup bounds a group outside the globs. It may be thousands of flags, which would bury the other locks.
	healthyRowsOfGroup = 10
)

// discoverOnTerminal gives a person the Redis locks of the live view. A script gets only those that match.
func discoverOnTerminal(f *cmdutil.Factory) {
	_, isTerminal := f.Terminal(f.Stdout)
	isTable := f.Format == "table" || f.Format == "wide"
	if !isTerminal || !isTable {
		return
	}
	f.EnableDiscovery()
	for _, d := range f.Deployments() {
		look := &d.Settings.Look
		look.Discover = look.Discover && !look.All && d.Settings.Store() == dialect.Redis
		look.ForReader = look.Discover
	}
}

// widenEmptySearches wraps the connections that discover locks.
func widenEmptySearches(f *cmdutil.Factory, in cmdutil.Connections) {
	for i, d := range f.Deployments() {
		if d.Settings.Look.ForReader {
			in[i].Inspector = wideningInspector{in[i].Inspector}
		}
	}
}

// wideningInspector searches all keys of a small database if no name leads to a lock.
type wideningInspector struct{ cmdutil.Inspector }

func (w wideningInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := w.Inspector.Look(ctx)
	if err != nil || !isWorthWidening(&s) {
		return s, err
	}
	w.SetAll(true)
	defer w.SetAll(false)
	wider, err := w.Inspector.Look(ctx)
	if err == nil && wider.Complete == s.Complete { // keys outside the globs must not change the exit code
		s = wider
	}
	return s, nil
}

func isWorthWidening(s *inspect.Snapshot) bool {
	scan := s.Scan
	isSmall := !scan.Unsurveyed && scan.Outside+scan.Unread <= maxKeysToWiden
	mayFindMore := scan.Outside > 0 && scan.Denied == 0
	return s.Complete && isSmall && mayFindMore && !lockdesc.HasExpectedLock(s)
}

// shorteningInspector counts the healthy locks beyond healthyRowsOfGroup instead of listing them.
type shorteningInspector struct {
	cmdutil.Inspector
	globs []string
}

func (n shorteningInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := n.Inspector.Look(ctx)
	rows := rowLimiter{globs: n.globs, healthy: make(map[string]int)}
	s.Locks = rows.keep(s.Locks)
	rows.addOmittedTo(&s.Scan)
	return s, err
}

func (n shorteningInspector) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	rows := rowLimiter{globs: n.globs, healthy: make(map[string]int)}
	s, err := n.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error { return emit(at, rows.keep(locks)) })
	rows.addOmittedTo(&s.Scan)
	return s, err
}

// rowLimiter counts the rows of one list.
type rowLimiter struct {
	globs                         []string
	healthy                       map[string]int // by group
	omittedLocks, omittedPossible int
}

func (g *rowLimiter) keep(locks []*inspect.Lock) (kept []*inspect.Lock) {
	for _, l := range locks {
		switch {
		case g.admit(l):
			kept = append(kept, l)
		case l.Sure():
			g.omittedLocks++
		default:
			g.omittedPossible++
		}
	}
	return kept
}

func (g *rowLimiter) admit(l *inspect.Lock) bool {
	healthy := []inspect.Status{{Name: inspect.StatusHeld}, {Name: inspect.StatusHot}, {Name: inspect.StatusPerhaps}}
	needsRow := !slices.Contains(healthy, l.Status()) || len(l.WaiterList) > 0
	if needsRow || dialect.MatchesAny(g.globs, l.ID.Key) {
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
