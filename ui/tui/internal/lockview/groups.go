package lockview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/wording"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
)

const (
	// A group can be folded once it has shown more than fewKeys different keys, unless the whole list
	// is only a handful. So many of its locks with the same status keep their own rows.
	fewKeys, handful = 3, 8
	// leastSaved is how many rows folding must save. A smaller group mostly has one lock or none, and its row would say less than theirs.
	leastSaved = 3
	// quietFor is how long a group keeps its row without locks, or without need, so that the rows below stay in place.
	quietFor = 2 * time.Minute
	// betweenHolds is how long a lock that has ended may keep its row. By default, snapshots list it for that long.
	betweenHolds = 10 * time.Second
)

// GroupRow stands for the healthy locks of a group, or for those of its locks with one problem
// that have no row of their own.
type GroupRow struct {
	Pattern string
	problem inspect.Maybe[inspect.Status]
	first   *inspect.Lock // of those with the problem
	// held, possible and muted count the locks that the row stands for.
	held, possible, muted int
	stats                 *inspect.Group // nil before a hold has ended
	activity              activity
	demand                demand
	displaced             bool // see [displaceEmptyGroups]
}

// groupDB keeps the identity of a group's row apart from that of any lock.
const groupDB = -1

func (g *GroupRow) id() inspect.ID {
	return inspect.ID{DB: groupDB, Key: g.Pattern + "\x00" + g.problem.Value.String()}
}

// group is what the list remembers of a group from one snapshot to the next.
type group struct {
	pattern string
	keys    []string  // the first different ones, up to handful + 1
	listed  time.Time // when it last had a lock
	held    int       // of its locks without a problem, in the latest snapshot
	live    int       // of all its locks that have not ended
	row     *GroupRow // nil unless it can be folded; replaced for each snapshot
	// crowded is when the screen last had no room for its locks, or zero. It is folded for some time after that.
	crowded time.Time
	// activity is nil until the group has a row or statistics, since there may be as many groups as locks.
	activity *activity
}

func (g *group) folded() bool { return !g.crowded.IsZero() }

// observe adds a snapshot to the group's activity. stats is nil before a hold has ended.
func (g *group) observe(s *inspect.Snapshot, stats *inspect.Group) {
	if g.activity == nil {
		g.activity = new(activity)
	}
	var total int64
	if stats != nil {
		total = stats.Holds()
	}
	g.activity.update(total, g.held, g.live, s.At)
	if s.Scan.Passes == 0 {
		g.activity.scanning = s.At
	}
}

// member is what decides about a lock's row. Reading all locks for each snapshot would be far slower.
type member struct {
	pattern                             string // before words are folded
	group                               *group
	demand                              demand
	problem, notable, over, sure, muted bool
	// wanted says that some client wants the lock, even as a standby, and isCase that it is a problem or a suspect.
	wanted, isCase bool
	// isQuiet says that it is a quiet lock of dlock why. That gives it a place, but no row of its own in a folded group.
	isQuiet bool
}

func memberOf(l *inspect.Lock) member {
	return member{
		pattern: dialect.GroupOf(l.ID.Key), demand: demandOf(l),
		problem: hasProblem(l.Status()), notable: notable(l), over: ended(l), sure: l.Sure(), muted: l.Muted,
		wanted: l.Demand().Any(),
	}
}

// notable reports whether a lock has its own row in a folded group, as far as few are alike.
func notable(l *inspect.Lock) bool {
	status := l.Status()
	awaited := l.LikelyAwaited() || l.LongAwaited(lockinfo.ReadAt(l))
	severe := len(l.Findings) > 0 && l.Findings[0].Severity == inspect.High
	return hasProblem(status) || status.Name == inspect.StatusLongHeld || awaited || severe
}

// hasProblem reports whether locks with a status must not be counted in the row of a healthy group.
func hasProblem(s inspect.Status) bool { return s.Problem() || wording.HasAlarmElsewhere(s) }

// ended leaves out the keys that remain without their lock, such as a queue of waiters.
func ended(l *inspect.Lock) bool { return wording.IsOver(l) && l.Status().Name != inspect.StatusNoLock }

// folder folds the rows of a list by group.
type folder struct {
	members inspect.LockTable[member]
	names   inspect.Groups // only their patterns count
	folds   inspect.Groups // the folded and the busy ones among them; replaced, never changed
	groups  map[string]*group
	at      time.Time
	room    int
	ranking ranking
	cases   cases
}

// update takes in the locks that have changed since the last snapshot.
func (f *folder) update(s *inspect.Snapshot) {
	if s.At.Before(f.at) || f.groups == nil { // a recording can go back
		*f = folder{groups: make(map[string]*group)}
	}
	f.at = s.At
	changed := f.members.Update(s.Locks, nil, memberOf).Added
	if f.name(changed, s) {
		changed = changed[:0]
		for i := range s.Locks {
			changed = append(changed, i)
		}
	}
	for _, i := range changed {
		m := &f.members.Values[i]
		m.group = f.groupOf(m.pattern)
		if key := s.Locks[i].ID.Key; len(m.group.keys) <= handful && !slices.Contains(m.group.keys, key) {
			m.group.keys = append(m.group.keys, key)
		}
	}
	for _, g := range f.groups {
		g.held, g.live = 0, 0
	}
	for i := range f.members.Values {
		m := &f.members.Values[i]
		m.group.listed = s.At
		m.group.live += fn.If(m.over, 0, 1)
		m.group.held += fn.If(m.over || m.problem, 0, 1)
	}
	maps.DeleteFunc(f.groups, func(_ string, g *group) bool { return s.At.Sub(g.listed) > quietFor })
	f.ranking.advance(s.At)
	f.assess(s)
}

// name makes sure that each lock's pattern is in a group. It reports whether words were folded or a
// busy group was separated, so that other locks may have changed their group.
func (f *folder) name(changed []int, s *inspect.Snapshot) (renamed bool) {
	const slack = 1000
	if len(f.names) > 2*len(s.Locks)+slack { // most are of locks that have ended
		f.names = slices.DeleteFunc(f.names, func(g *inspect.Group) bool { return !g.Folded && f.groups[g.Pattern] == nil })
	}
	fresh := make(map[string]bool)
	for _, i := range changed {
		p := f.members.Values[i].pattern
		switch g := f.names.Of(p); {
		case g == nil:
			fresh[p] = true
		case g.Pattern != p && hasBusyStatistics(s, p):
			renamed = true
		}
	}
	if len(fresh) > 0 {
		unfolded := len(f.names) + len(fresh)
		f.names = f.names.Including(slices.Collect(maps.Keys(fresh)))
		renamed = renamed || len(f.names) != unfolded
	}
	if !renamed {
		return false
	}
	f.names = f.names.Separating(f.busyPatterns(s))
	f.folds = slices.DeleteFunc(slices.Clone(f.names), func(g *inspect.Group) bool { return !g.Folded && !g.Busy() })
	maps.DeleteFunc(f.groups, func(pattern string, _ *group) bool { return f.names.Of(pattern).Pattern != pattern })
	return true
}

// busyPatterns have several locks now, have had several before, or have had many holds.
func (f *folder) busyPatterns(s *inspect.Snapshot) (busy []string) {
	keys := make(map[string]int)
	for i := range f.members.Values {
		keys[f.members.Values[i].pattern]++
	}
	for pattern, g := range f.groups {
		keys[pattern] = max(keys[pattern], len(g.keys))
	}
	for pattern, n := range keys {
		if n > fewKeys || hasBusyStatistics(s, pattern) {
			busy = append(busy, pattern)
		}
	}
	return busy
}

func hasBusyStatistics(s *inspect.Snapshot, pattern string) bool {
	g := s.Groups.Of(pattern)
	return g != nil && g.Pattern == pattern && g.Busy()
}

func (f *folder) groupOf(pattern string) *group {
	if f.groups[pattern] == nil {
		pattern = f.names.Of(pattern).Pattern
	}
	if f.groups[pattern] == nil {
		f.groups[pattern] = &group{pattern: pattern}
	}
	return f.groups[pattern]
}

// beginRows gives an empty row to each group that can be folded, and returns those groups.
func (f *folder) beginRows(s *inspect.Snapshot) (foldable []*group) {
	for _, g := range f.groups {
		many := len(g.keys) > handful || len(g.keys) > fewKeys && len(s.Locks) > handful
		if g.row == nil && !many {
			continue
		}
		g.row = &GroupRow{Pattern: g.pattern, stats: s.Groups.Of(g.pattern)}
		g.observe(s, g.row.stats)
		g.row.activity = *g.activity
		foldable = append(foldable, g)
	}
	return foldable
}

// makeRoom folds groups until the locks that have not ended fit on the screen: first those that are folded already,
// and then the largest. It returns the rows of the folded groups, and how many rows of the screen are left.
func (f *folder) makeRoom(foldable []*group, room int) (rows []*GroupRow, spare int) {
	spare = room
	for _, g := range f.groups {
		spare -= g.live
		if room != f.room || f.at.Sub(g.crowded) > quietFor {
			g.crowded = time.Time{}
		}
	}
	f.room = room
	slices.SortFunc(foldable, func(a, b *group) int {
		return cmp.Or(fn.TrueFirst(a.folded(), b.folded()), cmp.Compare(b.live, a.live), cmp.Compare(a.pattern, b.pattern))
	})
	lacking := -spare // which a group that is folded without need must not add to, or it would keep all others folded
	for _, g := range foldable {
		saved := g.held - 1 + max(0, g.live-g.held-fewKeys-1)
		if lacking > 0 && saved >= leastSaved {
			g.crowded, lacking = f.at, lacking-saved
		}
		if g.folded() {
			spare += saved
			rows = append(rows, g.row)
		}
	}
	slices.SortFunc(rows, compareGroups)
	return rows, spare
}

// rates returns the recent acquisitions per second of the groups without a row, by pattern. It follows fold.
func (f *folder) rates(s *inspect.Snapshot) map[string]float64 {
	rates := make(map[string]float64)
	for _, stats := range s.Groups {
		if g := f.groups[stats.Pattern]; g != nil && g.row == nil {
			g.observe(s, stats)
			rates[g.pattern] = g.activity.acquisitions()
		}
	}
	return rates
}

// keepsRow reports whether lock i has ended, but keeps its row for its next hold. Otherwise all rows below
// would move up and down with each hold. A short list does that only for a key that has come back before.
func (f *folder) keepsRow(s *inspect.Snapshot, i int) bool {
	m, l := &f.members.Values[i], s.Locks[i]
	if !m.over || m.group.row != nil || !m.sure || s.At.Sub(l.GoneAt) >= betweenHolds {
		return false
	}
	if len(s.Locks) > handful { // most keys with an ID never come back
		return m.pattern == l.ID.Key || l.Stats != nil && l.Stats.Holds > 1
	}
	stats := s.Groups.Of(l.ID.Key)
	return stats != nil && stats.Pattern == l.ID.Key && stats.Holds() > 1
}

// keptRows returns the locks that keep their rows between two holds, at most spare of them: none of them must push a held lock
// off the screen. Those that ended last come first.
func (f *folder) keptRows(s *inspect.Snapshot, spare int) (kept []int) {
	for i := 0; spare > 0 && i < len(s.Locks); i++ {
		if f.keepsRow(s, i) {
			kept = append(kept, i)
		}
	}
	slices.SortStableFunc(kept, func(a, b int) int { return s.Locks[b].GoneAt.Compare(s.Locks[a].GoneAt) })
	return kept[:min(len(kept), max(0, spare))]
}

// unfoldedLocks returns the locks that the row of their group would stand for if it were folded. It is nil for a list that does not fit.
func (f *folder) unfoldedLocks(s *inspect.Snapshot, rows []int) map[inspect.ID]*GroupRow {
	if len(rows) > f.room {
		return nil
	}
	locks := make(map[inspect.ID]*GroupRow)
	for _, i := range rows {
		if i < 0 {
			continue
		}
		m := &f.members.Values[i]
		if m.group.row != nil && !m.group.folded() && !m.notable && !m.isCase && m.sure {
			locks[s.Locks[i].ID] = m.group.row
		}
	}
	return locks
}

// fold turns the matching locks into rows: the groups, and then the locks that have their own row, in
// their order. A row -1-n stands for groups[n]. Ended locks are left out, but see keptRows. For unfolded, see [listing].
func (f *folder) fold(o *Arrangement, matching []int) (rows []int, groups []*GroupRow, unfolded map[inspect.ID]*GroupRow) {
	s := &o.Snap
	f.update(s)
	groups, spare := f.makeRoom(f.beginRows(s), o.room)
	if !o.folds {
		groups, spare = nil, 0
	}
	kept := f.keptRows(s, spare)
	selected := -1
	if o.selected != (inspect.ID{}) {
		selected = slices.IndexFunc(s.Locks, func(l *inspect.Lock) bool { return l.ID == o.selected })
	}
	leaves := func(i int) bool {
		return f.members.Values[i].over && !o.listsEnded && i != selected && !slices.Contains(kept, i)
	}
	if len(groups) == 0 && !slices.ContainsFunc(matching, leaves) {
		return matching, nil, f.unfoldedLocks(s, matching)
	}
	type kind struct {
		group  *group
		status inspect.Status
	}
	for n := range groups {
		rows = append(rows, -1-n)
	}
	alike, more := make(map[kind]int), make(map[kind]*GroupRow)
	for _, i := range matching {
		m := &f.members.Values[i]
		k, own := kind{group: m.group}, !o.folds || !m.group.folded()
		if (m.notable || m.isCase) && !own {
			k.status = s.Locks[i].Status()
			alike[k]++
			own = alike[k] <= fewKeys && k.status.Name != inspect.StatusLeaked
		}
		switch {
		case leaves(i):
		case own || i == selected:
			rows = append(rows, i)
		case !m.problem:
			m.group.row.count(m)
		default:
			if more[k] == nil {
				more[k] = &GroupRow{Pattern: m.group.pattern, problem: inspect.Known(k.status), first: s.Locks[i], stats: m.group.row.stats}
				rows, groups = append(rows, -1-len(groups)), append(groups, more[k])
			}
			more[k].count(m)
		}
	}
	return rows, groups, f.unfoldedLocks(s, rows)
}

func (g *GroupRow) count(m *member) {
	g.demand = g.demand.plus(m.demand)
	if m.sure {
		g.held++
	} else {
		g.possible++
	}
	if m.muted {
		g.muted++
	}
}
