package lockview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/wording"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/lockinfo"
	"dlock/ui/words"
)

// The default order. Problems and suspects have that of dlock why. Other rows that keep clients waiting or grow come before its quiet
// locks and leaders.

// harmKind is a sign that a row without a problem may be the next one. A greater kind is worse.
type harmKind uint8

const (
	noHarm harmKind = iota
	grows
	likelyAwaited
	refuses
	awaited
)

// harm is the worst sign of a row, with its waiters, refused attempts, or growth per minute.
type harm struct {
	kind   harmKind
	amount int
}

func compareHarm(a, b harm) int {
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.amount, b.amount))
}

func worse(a, b harm) harm { return fn.If(compareHarm(a, b) > 0, a, b) }

// demand is what is known of the clients that want a lock, or the locks of a group.
type demand struct {
	waiters, refused int32
	likely           bool
}

// demandOf leaves out the clients that stand by on purpose.
func demandOf(l *inspect.Lock) demand {
	if !l.Sure() || wording.IsGone(l) || l.Renewing() || l.Kind == dialect.Election {
		return demand{}
	}
	d := l.Demand()
	return demand{int32(words.CurrentWaiters(l)), int32(d.Refused), d.Any()}
}

func (d demand) plus(o demand) demand {
	return demand{d.waiters + o.waiters, d.refused + o.refused, d.likely || o.likely}
}

func (d demand) harm() harm {
	switch {
	case d.waiters > 0:
		return harm{awaited, int(d.waiters)}
	case d.refused > 0:
		return harm{refuses, int(d.refused)}
	case d.likely:
		return harm{kind: likelyAwaited}
	}
	return harm{}
}

func (g *GroupRow) harm() harm {
	if growth := g.activity.growth(); growth > 0 {
		return worse(g.demand.harm(), harm{grows, perMinute(growth)})
	}
	return g.demand.harm()
}

const (
	// rankEvery is how often rows can pass others with the same kind of harm. They all do so at the
	// same time, or two queues that grow would pass each other in turns.
	rankEvery = 30 * time.Second
	// calmFor is how long a row keeps its place after its harm has become much less.
	calmFor = 2 * time.Minute
)

// ranking remembers the harm of rows from one snapshot to the next, so that the order holds still while
// the numbers change.
type ranking struct {
	rows  map[inspect.ID]rowRank
	since time.Time
}

// rowRank has the harm that gives a row its place, and the worst since the last ranking.
type rowRank struct {
	ranked, peak harm
	confirmed    time.Time // when the peak was last about as bad as ranked
}

// muchWorse reports whether a is of a worse kind than b, or more than twice as much.
func muchWorse(a, b harm) bool { return compareHarm(a, harm{b.kind, 2 * b.amount}) > 0 }

// advance begins a snapshot.
func (r *ranking) advance(now time.Time) {
	passed := now.Sub(r.since)
	if r.rows == nil || passed >= calmFor { // the first snapshot, or a jump in a recording
		*r = ranking{make(map[inspect.ID]rowRank), now}
		return
	}
	if passed < rankEvery {
		return
	}
	r.since = now
	for id, s := range r.rows {
		if muchWorse(s.peak, s.ranked) || now.Sub(s.confirmed) >= calmFor && muchWorse(s.ranked, s.peak) {
			s.ranked = s.peak
		}
		if !muchWorse(s.ranked, s.peak) {
			s.confirmed = now
		}
		s.peak = harm{}
		r.rows[id] = s
		if s.ranked.kind == noHarm {
			delete(r.rows, id)
		}
	}
}

// rank takes in the present harm of a row, and returns the harm that gives the row its place.
func (r *ranking) rank(id inspect.ID, now harm) harm {
	s := r.rows[id]
	if now.kind == noHarm {
		return s.ranked
	}
	if now.kind > s.ranked.kind {
		s.ranked = now
	}
	s.peak = worse(s.peak, now)
	r.rows[id] = s
	return s.ranked
}

// section is a part of the default order.
type section uint8

const (
	ofProblems section = iota
	ofSuspects
	ofHarm
	ofUnlikelySuspects
	ofQuietLocks
	ofQuietGroups
	ofEmptyGroups
	ofPossibleLocks
)

// place is where a row stands in the default order. Rows of the same place have the order of their locks.
type place struct {
	section section
	asked   *rankedCase // of a problem or a suspect
	harm    harm
	name    string // of a row with harm, or a group
}

func comparePlaces(a, b place) int {
	return cmp.Or(cmp.Compare(a.section, b.section), compareCases(a.asked, b.asked), compareHarm(b.harm, a.harm), strings.Compare(a.name, b.name))
}

// place is that of a lock. c is nil unless it is a problem, a suspect or a quiet lock of dlock why.
func (m *member) place(key string, c *rankedCase, h harm) place {
	switch {
	case m.sure && m.problem && !m.over, c != nil && c.Class() == diagnosis.Problem:
		return place{section: ofProblems, asked: c}
	case c != nil && c.Suspicion >= diagnosis.Quiet:
		return place{section: ofUnlikelySuspects, asked: c}
	case c != nil:
		return place{section: ofSuspects, asked: c}
	case !m.sure:
		return place{section: ofPossibleLocks}
	case h.kind != noHarm:
		return place{section: ofHarm, harm: h, name: key}
	}
	return place{section: ofQuietLocks}
}

// within puts a quiet lock where the row of its unfolded group would be, unless g is nil.
// Such locks come and go, and would move all quiet locks below them.
func (p place) within(g *GroupRow) place {
	if g != nil && p.section == ofQuietLocks {
		return place{section: ofQuietGroups, name: g.Pattern}
	}
	return p
}

func (g *GroupRow) place(all cases, h harm) place {
	if g.problem.Known {
		return place{section: ofProblems, asked: all[g.first.ID]}
	}
	if h.kind != noHarm {
		return place{section: ofHarm, harm: h, name: g.Pattern}
	}
	return place{section: fn.If(g.displaced, ofEmptyGroups, ofQuietGroups), name: g.Pattern}
}

// placed is a row of a [listing] with its place.
type placed struct {
	row int
	place
}

// displaceEmptyGroups moves the rows of groups without a lock behind those of the other groups, but only as many as would push a held
// lock off the first screen: the rows below a group move each time that it does. room is what that screen has left for sorted.
func displaceEmptyGroups(sorted []placed, groups []*GroupRow, room int, selected inspect.ID) {
	if room <= 0 {
		return
	}
	isEmpty := func(p placed) bool {
		return p.row < 0 && groups[-1-p.row].held+groups[-1-p.row].possible == 0 && groups[-1-p.row].id() != selected
	}
	end, _ := slices.BinarySearchFunc(sorted, ofEmptyGroups, compareSection)
	sorted = sorted[:end]
	for _, p := range sorted {
		room -= fn.If(isEmpty(p), 0, 1)
	}
	for i, p := range sorted {
		switch {
		case !isEmpty(p):
		case room > 0:
			room--
		default:
			groups[-1-p.row].displaced, sorted[i].section = true, ofEmptyGroups
		}
	}
	slices.SortStableFunc(sorted, func(a, b placed) int { return cmp.Compare(a.section, b.section) })
}

func compareSection(p placed, s section) int { return cmp.Compare(p.section, s) }

// byHarm puts rows into their sections, and returns the harm of those that are ranked by it. It does
// not change the slice that it is given.
func (f *folder) byHarm(o *Arrangement, all *lockinfo.Counts, l *listing) (_ []int, harms map[inspect.ID]harm) {
	s, rows, groups := &o.Snap, l.rows, l.groups
	// Most rows of a long list are quiet locks, which stay in their order without being compared.
	quiet, others := make([]int, 0, len(rows)), []placed(nil)
	var free []int
	harms = make(map[inspect.ID]harm)
	for _, row := range rows {
		var p place
		var id inspect.ID
		if row < 0 {
			g := groups[-1-row]
			id = g.id()
			p = g.place(f.cases, f.ranking.rank(id, g.harm()))
		} else {
			m := &f.members.Values[row]
			id = s.Locks[row].ID
			var c *rankedCase
			if m.isCase || m.isQuiet {
				c = f.cases[id]
			}
			p = m.place(id.Key, c, f.ranking.rank(id, m.demand.harm())).within(l.unfolded[id])
		}
		if p.section == ofHarm {
			harms[id] = p.harm
		}
		switch {
		case p.section != ofQuietLocks:
			others = append(others, placed{row, p})
		case wording.IsOver(s.Locks[row]):
			free = append(free, row)
		default:
			quiet = append(quiet, row)
		}
	}
	slices.SortStableFunc(others, func(a, b placed) int { return comparePlaces(a.place, b.place) })
	above, _ := slices.BinarySearchFunc(others, ofQuietLocks, compareSection)
	displaceEmptyGroups(others[above:], groups, o.room-above-len(quiet)-len(free), o.selected)
	sorted := fn.Map(others, func(p placed) int { return p.row })
	return slices.Insert(sorted, above, withFree(s.Locks, all, quiet, free)...), harms
}

// rankedAsHeld ranks lock i in the default order, where a lock that has ended stands as if it were held.
func rankedAsHeld(locks []*inspect.Lock, i int, all *lockinfo.Counts) ranked {
	if wording.IsOver(locks[i]) {
		return ranked{i: int32(i), rank: lockinfo.HealthyRank}
	}
	return rankedAt(locks, i, ByTrouble, all)
}

// withFree merges the rows of locks that have ended into the sorted rows of those that are held.
func withFree(locks []*inspect.Lock, all *lockinfo.Counts, held, free []int) []int {
	compare := func(a, b int) int {
		return compareRanked(locks, rankedAsHeld(locks, a, all), rankedAsHeld(locks, b, all), ByTrouble, false)
	}
	slices.SortFunc(free, compare)
	at := make([]int, len(free))
	for n, row := range free {
		before, _ := slices.BinarySearchFunc(held, row, compare)
		at[n] = before + n
	}
	rows := inspect.InsertAt(held, at)
	for n, row := range free {
		rows[at[n]] = row
	}
	return rows
}

// placeOf is the place of row i, for a comparison with the rows of another deployment.
func (v *View) placeOf(i int) place {
	h := v.harms[v.IDs[i]]
	if g := v.groupAt(i); g != nil {
		return g.place(v.cases, h)
	}
	l := v.LockAt(i)
	m := memberOf(l)
	return m.place(l.ID.Key, v.cases[l.ID], h).within(v.unfolded[l.ID])
}
