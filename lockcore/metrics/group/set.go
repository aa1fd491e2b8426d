package group

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Other is the group of all names whose own group found no room in a [Set].
const Other = "other"

// MaxGroups is how many groups a [Set] has unless it is told otherwise. With it
// the metrics of one process stay far below a thousand series.
const MaxGroups = 20

// Grace is how long an unused group keeps its place at least.
const Grace = time.Hour

// Set is a bounded set of groups, each under its [Label]. Only [Set.Use] takes a group out. A Set is safe for
// concurrent use.
type Set struct {
	most int

	mu     sync.RWMutex
	groups map[string]*place
	// calm is until when no group can have been unused for Grace. It spares a search for
	// each name that finds no room.
	calm time.Time
}

type place struct {
	group string       // so that looking a group up allocates nothing
	used  atomic.Int64 // Unix milliseconds
}

// NewSet makes a set of at most so many groups, [Other] not counted; below 1 it
// is [MaxGroups].
func NewSet(most int) *Set {
	if most < 1 {
		most = MaxGroups
	}
	return &Set{most: most, groups: make(map[string]*place)}
}

// Of returns the group of a name, which is added if there is room, else [Other].
func (s *Set) Of(name string) string {
	var f folder
	folded := f.label(name)
	if g, ok := s.lookup(folded); ok {
		return g
	}
	return s.add(string(folded))
}

func (s *Set) lookup(folded []byte) (g string, ok bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if p := s.groups[string(folded)]; p != nil {
		return p.group, true
	}
	return "", false
}

// Use is like [Set.Of], and notes that the group is in use. If the set is full, the group
// that has been unused longest gives up its place, after [Grace] at the earliest. That
// group is passed to drop, which must not call the Set.
func (s *Set) Use(name string, now time.Time, drop func(group string)) string {
	var f folder
	folded := f.label(name)
	s.mu.RLock()
	p := s.groups[string(folded)]
	if p != nil {
		defer s.mu.RUnlock()
		p.used.Store(now.UnixMilli())
		return p.group
	}
	s.mu.RUnlock()

	s.mu.Lock()
	defer s.mu.Unlock()
	if p = s.groups[string(folded)]; p == nil {
		if len(s.groups) >= s.most {
			idle := s.idlest(now)
			if idle == nil {
				return Other
			}
			delete(s.groups, idle.group)
			drop(idle.group)
		}
		p = &place{group: string(folded)}
		s.groups[p.group] = p
	}
	p.used.Store(now.UnixMilli())
	return p.group
}

// Yields reports whether the set is full and [Set.Use] would make room.
func (s *Set) Yields(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.groups) >= s.most && s.idlest(now) != nil
}

// idlest is the place of a full set that is given up next, nil while all are within Grace.
func (s *Set) idlest(now time.Time) *place {
	if now.Before(s.calm) {
		return nil
	}
	p := slices.MinFunc(slices.Collect(maps.Values(s.groups)), func(a, b *place) int {
		return cmp.Or(cmp.Compare(a.used.Load(), b.used.Load()), strings.Compare(a.group, b.group))
	})
	if s.calm = time.UnixMilli(p.used.Load()).Add(Grace); now.Before(s.calm) {
		return nil
	}
	return p
}

func (s *Set) add(group string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.groups[group]; ok {
		return group
	}
	if len(s.groups) >= s.most {
		return Other
	}
	s.groups[group] = &place{group: group}
	return group
}

// AddLargest adds the groups of these names for which there is room, those with
// most names first.
func (s *Set) AddLargest(names iter.Seq[string]) {
	if s.room() == 0 {
		return
	}
	var f folder
	count := make(map[string]int)
	for name := range names {
		folded := f.label(name)
		if _, ok := s.lookup(folded); !ok {
			count[string(folded)]++
		}
	}
	bySize := slices.SortedFunc(maps.Keys(count), func(a, b string) int {
		return cmp.Or(count[b]-count[a], strings.Compare(a, b))
	})
	for _, g := range bySize[:min(s.room(), len(bySize))] {
		s.add(g)
	}
}

// room is how many more groups fit in.
func (s *Set) room() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.most - len(s.groups)
}

// Groups lists the groups in their alphabetical order.
func (s *Set) Groups() []string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := make([]string, 0, len(s.groups))
	for g := range s.groups {
		all = append(all, g)
	}
	slices.Sort(all)
	return all
}
