package listcmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// rowsOfGroup bounds the rows that a table can do without. There may be thousands, which would bury the other locks.
const rowsOfGroup = 10

// shorteningInspector counts those locks of a group beyond rowsOfGroup instead of listing them.
type shorteningInspector struct {
	cmdutil.Inspector
	// failOn has the words of a check, whose table needs only the problems. A plain one has all chosen keys.
	failOn []string
	// onLocks gets the locks before any is left out.
	onLocks func([]*inspect.Lock)

	scan    inspect.Progress // of the Look, which a Stream follows if there are very many locks
	rows    map[string]int   // by group
	omitted map[string]int   // by group
	// omittedLocks and omittedPossible divide their sum.
	omittedLocks, omittedPossible int
}

func (n *shorteningInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	s, err := n.Inspector.Look(ctx)
	n.scan = s.Scan
	n.reset()
	s.Locks = n.keep(s.At, s.Locks)
	n.addOmittedTo(&s.Scan)
	return s, err
}

func (n *shorteningInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	n.reset()
	s, err := n.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		return emit(at, n.keep(at, locks))
	})
	n.addOmittedTo(&s.Scan)
	return s, err
}

func (n *shorteningInspector) reset() {
	n.rows = make(map[string]int)
	n.omitted = make(map[string]int)
	n.omittedLocks = 0
	n.omittedPossible = 0
}

// keep prefers the oldest locks of a group, since one of those may be stuck.
func (n *shorteningInspector) keep(now time.Time, locks []*inspect.Lock) []*inspect.Lock {
	n.onLocks(locks)
	since := make(map[*inspect.Lock]time.Time, len(locks))
	for _, l := range locks {
		since[l] = cmp.Or(l.Age(now).Since(), now)
	}
	oldestFirst := slices.Clone(locks)
	slices.SortStableFunc(oldestFirst, func(a, b *inspect.Lock) int { return since[a].Compare(since[b]) })
	kept := make(map[*inspect.Lock]bool)
	for _, l := range oldestFirst {
		kept[l] = n.needsRow(now, l) || n.admit(l)
	}
	return slices.DeleteFunc(slices.Clone(locks), func(l *inspect.Lock) bool { return !kept[l] })
}

func (n *shorteningInspector) needsRow(now time.Time, l *inspect.Lock) bool {
	if len(n.failOn) > 0 {
		s := inspect.Snapshot{At: now, Scan: n.scan}
		failsBy := func(word string) bool { return s.FailsCheck(l, word) }
		return l.Status().Problem() || l.InLeak() || slices.ContainsFunc(n.failOn, failsBy)
	}
	healthy := []inspect.StatusName{inspect.StatusHeld, inspect.StatusHot, inspect.StatusPerhaps}
	return !l.OnlyFound || !slices.Contains(healthy, l.Status().Name) || len(l.WaiterList) > 0
}

// admit counts a lock as a row of its group, or else as omitted.
func (n *shorteningInspector) admit(l *inspect.Lock) bool {
	group := dialect.GroupOf(l.ID.Key)
	if n.rows[group] < rowsOfGroup {
		n.rows[group]++
		return true
	}
	n.omitted[group]++
	if l.IsCertain() {
		n.omittedLocks++
	} else {
		n.omittedPossible++
	}
	return false
}

// addOmittedTo leaves the count of a plain table to the notes on what its search has left out.
func (n *shorteningInspector) addOmittedTo(scan *inspect.Progress) {
	if len(n.failOn) == 0 {
		scan.Others += n.omittedLocks
		scan.MorePossible += n.omittedPossible
	}
}

// printOmitted follows the table of a check. It writes to stdout, since cron would mail a note on stderr after each run.
func (r *lister) printOmitted() error {
	n := r.shortener
	if n == nil || len(n.failOn) == 0 {
		return nil
	}
	pg := r.NewPage(r.Stdout)
	for _, group := range slices.Sorted(maps.Keys(n.omitted)) {
		line := text.Count(n.omitted[group]) + " more in " + pg.Key(group) + " not listed; -o json has all"
		pg.Paragraph(0, words.Join(": ", text.Clean(r.Deployment), line))
	}
	return pg.Print(r.Stdout)
}
