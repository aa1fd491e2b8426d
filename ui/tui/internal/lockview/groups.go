package lockview

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/wording"
	"dlock/ui/tui/internal/lockinfo"
)

const (
	// A group is folded once it has shown more than fewKeys different keys, unless the whole list
	// is only a handful. So many of its locks with the same status keep their own rows.
	fewKeys, handful = 3, 8
	// quietFor is how long a group without locks keeps its row, so that the rows below stay in place.
	quietFor = 2 * time.Minute
	// The activity of a group is counted in so many periods.
	periods, period = 8, 5 * time.Second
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
}

// groupDB keeps the identity of a group's row apart from that of any lock.
const groupDB = -1

func (g *GroupRow) id() inspect.ID {
	return inspect.ID{DB: groupDB, Key: g.Pattern + "\x00" + g.problem.Value.String()}
}

// activity counts the holds that have ended in the latest periods, the newest last.
type activity struct {
	holds      [periods]int64
	held       [periods]int // the locks that the group had at the start of each period
	latest     int          // and has now
	total      int64
	began, now time.Time
}

func (a *activity) update(total int64, held int, now time.Time) {
	passed := int(now.Truncate(period).Sub(a.now.Truncate(period)) / period)
	if now.Before(a.now) || passed >= periods { // the first update, or a jump in a recording
		*a = activity{total: total, latest: held, began: now, now: now}
		passed = periods
	}
	copy(a.holds[:], a.holds[passed:])
	copy(a.held[:], a.held[passed:])
	for i := periods - passed; i < periods; i++ {
		a.holds[i], a.held[i] = 0, a.latest
	}
	a.holds[periods-1] += max(0, total-a.total)
	a.total, a.latest, a.now = total, held, now
}

// growth is by how many locks per second the group has grown in the last two periods. The earlier ones
// may include the first scan, which finds locks that are not new.
func (a *activity) growth() float64 {
	span := min(a.now.Sub(a.began), period+a.now.Sub(a.now.Truncate(period)))
	return float64(a.latest-a.held[periods-2]) / max(span, period).Seconds()
}

// rate is the number of holds per second in those periods, unknown before the first is over.
func (a *activity) rate() (perSecond float64, known bool) {
	span := min(a.now.Sub(a.began), (periods-1)*period+a.now.Sub(a.now.Truncate(period)))
	for _, n := range a.holds {
		perSecond += float64(n)
	}
	return perSecond / max(span, period).Seconds(), span >= period
}

// group is what the list remembers of a group from one snapshot to the next.
type group struct {
	pattern string
	keys    []string  // the first different ones, up to handful + 1
	listed  time.Time // when it last had a lock
	held    int       // of its locks, in the latest snapshot
	row     *GroupRow // nil unless it is folded; replaced for each snapshot
}

// member is what decides about a lock's row. Reading all locks for each snapshot would be far slower.
type member struct {
	pattern                             string // before words are folded
	group                               *group
	problem, notable, over, sure, muted bool
}

// notable reports whether a lock has its own row in a folded group, as far as few are alike.
func notable(l *inspect.Lock) bool {
	status := l.Status()
	awaited := l.LikelyAwaited() || l.LongAwaited(lockinfo.ReadAt(l))
	severe := len(l.Findings) > 0 && l.Findings[0].Severity == inspect.High
	return troubled(status) || status.Name == inspect.StatusLongHeld || awaited || severe
}

// troubled reports whether locks with a status must not be counted in the row of a healthy group.
func troubled(s inspect.Status) bool { return s.Problem() || wording.HasAlarmElsewhere(s) }

// ended leaves out the keys that remain without their lock, such as a queue of waiters.
func ended(l *inspect.Lock) bool { return wording.IsOver(l) && l.Status().Name != inspect.StatusNoLock }

// folder folds the rows of a list by group.
type folder struct {
	members inspect.LockTable[member]
	names   inspect.Groups // only their patterns count
	folds   inspect.Groups // the folded and the busy ones among them; replaced, never changed
	groups  map[string]*group
	at      time.Time
}

// update takes in the locks that have changed since the last snapshot.
func (f *folder) update(s *inspect.Snapshot) {
	if s.At.Before(f.at) || f.groups == nil { // a recording can go back
		*f = folder{groups: make(map[string]*group)}
	}
	f.at = s.At
	changed := f.members.Update(s.Locks, nil, func(l *inspect.Lock) member {
		return member{pattern: dialect.GroupOf(l.ID.Key), problem: troubled(l.Status()), notable: notable(l), over: ended(l), sure: l.Sure(), muted: l.Muted}
	}).Added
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
		g.held = 0
	}
	for i := range f.members.Values {
		m := &f.members.Values[i]
		m.group.listed = s.At
		if !m.over {
			m.group.held++
		}
	}
	maps.DeleteFunc(f.groups, func(_ string, g *group) bool { return s.At.Sub(g.listed) > quietFor })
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

// beginRows returns an empty row for each group that is folded, in the order of their patterns.
func (f *folder) beginRows(s *inspect.Snapshot) (rows []*GroupRow) {
	for _, g := range f.groups {
		many := len(g.keys) > handful || len(g.keys) > fewKeys && len(s.Locks) > handful
		if g.row == nil && !many {
			continue
		}
		row, total := &GroupRow{Pattern: g.pattern, stats: s.Groups.Of(g.pattern)}, int64(0)
		if g.row != nil {
			row.activity = g.row.activity
		}
		if row.stats != nil {
			total = row.stats.Holds()
		}
		row.activity.update(total, g.held, s.At)
		g.row, rows = row, append(rows, row)
	}
	slices.SortFunc(rows, compareGroups)
	return rows
}

// fold turns the matching locks into the rows of the list: those that need attention, the groups,
// and then the other locks. A row -1-n stands for groups[n]. Ended locks are left out.
func (f *folder) fold(o *Arrangement, matching []int) (rows []int, groups []*GroupRow) {
	s := &o.Snap
	f.update(s)
	groups = f.beginRows(s)
	if !o.folds {
		groups = nil
	}
	selected := -1
	if o.selected != (inspect.ID{}) {
		selected = slices.IndexFunc(s.Locks, func(l *inspect.Lock) bool { return l.ID == o.selected })
	}
	leaves := func(i int) bool { return f.members.Values[i].over && !o.listsEnded && i != selected }
	if len(groups) == 0 && !slices.ContainsFunc(matching, leaves) {
		return matching, nil
	}
	type kind struct {
		group  *group
		status inspect.Status
	}
	healthy, groupsAt := len(groups), 0
	alike, more := make(map[kind]int), make(map[kind]*GroupRow)
	for _, i := range matching {
		m := &f.members.Values[i]
		k, own := kind{group: m.group}, !o.folds || m.group.row == nil
		if m.notable && !own {
			k.status = s.Locks[i].Status()
			alike[k]++
			own = alike[k] <= fewKeys && k.status.Name != inspect.StatusLeaked
		}
		switch {
		case leaves(i):
			continue
		case own || i == selected:
			rows = append(rows, i)
		case !m.problem:
			m.group.row.count(m)
			continue
		default:
			if more[k] == nil {
				more[k] = &GroupRow{Pattern: m.group.pattern, problem: inspect.Known(k.status), first: s.Locks[i], stats: m.group.row.stats}
				rows, groups = append(rows, -1-len(groups)), append(groups, more[k])
			}
			more[k].held++
		}
		if m.notable {
			groupsAt = len(rows)
		}
	}
	rows = slices.Insert(rows, groupsAt, make([]int, healthy)...)
	for n := range healthy {
		rows[groupsAt+n] = -1 - n
	}
	return rows, groups
}

func (g *GroupRow) count(m *member) {
	if m.sure {
		g.held++
	} else {
		g.possible++
	}
	if m.muted {
		g.muted++
	}
}
