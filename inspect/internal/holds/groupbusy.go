package holds

import (
	"iter"
	"slices"
)

// Folding is for names that occur once or twice. A busy group keeps its own row, statistics and mute.

const (
	minBusyHolds = 10
	// maxLateGroups bounds the names that are counted within folded groups. Most occur only once.
	maxLateGroups = 10_000
)

// Busy reports whether a group has too many holds to be folded into a wider one.
func (g *Group) Busy() bool { return g.Holds() >= minBusyHolds }

func (g *Group) mayFoldInto() iter.Seq[string] {
	if g.Busy() && !g.Folded {
		return func(func(string) bool) {}
	}
	return widerPatterns(g.Pattern)
}

// Separating returns the groups with a busy one for each of the patterns, whatever was folded before. It
// is for a caller that needs only the groups' names.
func (gs Groups) Separating(patterns []string) Groups {
	isSeparated := make(map[string]bool, len(patterns))
	for _, p := range patterns {
		isSeparated[p] = true
	}
	all := slices.DeleteFunc(slices.Clone(gs), func(g *Group) bool { return !g.Folded && isSeparated[g.Pattern] })
	for _, p := range patterns {
		if g := gs.named(p); g == nil || !g.Folded {
			all = append(all, &Group{Pattern: p, Endings: Endings{Unknown: minBusyHolds}})
		}
	}
	slices.SortFunc(all, byPattern)
	return all
}

// lateGroups counts the holds of each pattern that first occurred after its wider one was folded.
type lateGroups map[string]int

func (l *lateGroups) count(pattern string) {
	if *l == nil || len(*l) >= maxLateGroups {
		*l = make(lateGroups)
	}
	(*l)[pattern]++
}

// busy reports whether a pattern needs a group of its own from now on.
func (l lateGroups) busy(pattern string) bool { return l[pattern] >= minBusyHolds }
