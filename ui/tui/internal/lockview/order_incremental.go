package lockview

import (
	"slices"
	"sync"

	"dlock/inspect"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
)

// sorter keeps the counts and the order of the last snapshot that was arranged, so that only
// the changed locks of the next one are counted and sorted.
type sorter struct {
	mu      sync.Mutex // a short list is arranged in the event loop, a long one outside it
	counter lockinfo.Counter
	folder  folder
	by      Order
	reverse bool
	order   []ranked // all locks, whatever the filter
	// moved maps a lock's index in the previous snapshot to its index in the new one, or to [dropped] if the lock is
	// gone.
	moved []int32
	// The slices returned for the previous snapshot. The view still reads them, so they must not be modified.
	matches, rows []int
	ids           []inspect.ID
}

const dropped = -1

func (s *sorter) arrange(o Arrangement) (listing, lockinfo.Counts) {
	s.mu.Lock()
	defer s.mu.Unlock()

	locks := o.Snap.Locks
	counts, edit := s.counter.Count(&o.Snap, o.queues)
	s.follow(edit)
	added := edit.Added
	if o.by != s.by || o.reverse != s.reverse {
		s.by = o.by
		s.reverse = o.reverse
		s.order = s.order[:0]
		added = make([]int, len(locks))
		for i := range added {
			added[i] = i
		}
	}
	s.insert(locks, fn.Map(added, func(i int) ranked { return rankedAt(locks, i, s.by) }))

	l := listing{matching: s.matching(locks, o.filter)}
	l.rows, l.groups, l.unfolded = s.folder.fold(&o, l.matching)
	l.quiet = s.folder.quietPatterns()
	if o.by == ByTrouble && !o.reverse {
		l.rows, l.arrivals = s.folder.inSections(&o, &l)
		l.seats = s.folder.seat(&o, &l)
	}
	l.naming = s.folder.folds
	l.cases = s.folder.cases
	l.worst = s.folder.worstProblem(locks, l.matching)
	l.stuckRows = s.folder.stuckRows
	l.unassessed = s.folder.unassessed

	switch { // the folder reuses the buffer of l.rows, so the result needs another slice
	case slices.Equal(l.rows, l.matching):
		l.rows = l.matching
	case slices.Equal(l.rows, s.rows):
		l.rows = s.rows
	default:
		l.rows = slices.Clone(l.rows)
	}
	l.ids = s.ids
	if !s.sameIDs(locks, &l) {
		l.ids = fn.Map(l.rows, func(row int) inspect.ID { return l.idOf(locks, row) })
	}

	s.matches = l.matching
	s.rows = l.rows
	s.ids = l.ids
	if o.before != nil {
		l.rows, l.ids = keepOrder(o.before, l.rows, l.ids)
	}
	return l, counts
}

// follow updates s.order for a new snapshot: it drops the locks that e removed, and gives the other locks their indexes
// in the new snapshot.
func (s *sorter) follow(e inspect.LockEdit) {
	s.moved = slices.Grow(s.moved[:0], len(s.order))[:len(s.order)]
	next := 0
	for i := range s.moved {
		if len(e.Removed) > 0 && e.Removed[0] == i {
			s.moved[i] = dropped
			e.Removed = e.Removed[1:]
			continue
		}
		for len(e.Added) > 0 && e.Added[0] == next {
			next++
			e.Added = e.Added[1:]
		}
		s.moved[i] = int32(next)
		next++
	}
	kept := s.order[:0]
	for _, r := range s.order {
		r.i = s.moved[r.i]
		if r.i != dropped {
			kept = append(kept, r)
		}
	}
	s.order = kept
}

// insert adds the locks in added to s.order, keeping s.order sorted.
func (s *sorter) insert(locks []*inspect.Lock, added []ranked) {
	compare := func(a, b ranked) int { return compareRanked(locks, a, b, s.by, s.reverse) }
	slices.SortFunc(added, compare)
	at := make([]int, len(added))
	from := 0
	for n, r := range added {
		skip, _ := slices.BinarySearchFunc(s.order[from:], r, compare)
		from += skip
		at[n] = from + n
	}
	s.order = inspect.InsertAt(s.order, at)
	for n, r := range added {
		s.order[at[n]] = r
	}
}

// matching returns the indexes of the locks that pass the filter, in order. It reuses the last result while that is
// unchanged, to avoid allocating a very long slice at each refresh.
func (s *sorter) matching(locks []*inspect.Lock, f filter.Filter) []int {
	rows := s.matches[:0]
	shared := true
	all := f.Empty()
	for done, r := range s.order {
		i := int(r.i)
		n := len(rows)
		switch {
		case !all && !f.MatchLock(locks[i]):
		case shared && n < len(s.matches) && s.matches[n] == i:
			rows = s.matches[:n+1]
		case shared:
			rows = append(slices.Grow(slices.Clip(rows), len(s.order)-done), i)
			shared = false
		default:
			rows = append(rows, i)
		}
	}
	return rows
}

// sameIDs reports whether a listing has the rows of the last result, in the same order.
func (s *sorter) sameIDs(locks []*inspect.Lock, l *listing) bool {
	if len(l.rows) != len(s.ids) {
		return false
	}
	for n, row := range l.rows {
		isUnchangedLock := row >= 0 && s.rows[n] >= 0 && int(s.moved[s.rows[n]]) == row
		if !isUnchangedLock && l.idOf(locks, row) != s.ids[n] {
			return false
		}
	}
	return true
}

func (l *listing) idOf(locks []*inspect.Lock, row int) inspect.ID {
	if row < 0 {
		return l.groups[-1-row].id()
	}
	return locks[row].ID
}
