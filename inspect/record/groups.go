package record

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
)

// This file encodes the statistics of key groups, as changes from the previous snapshot.

// maxGroups bounds the groups of a snapshot, far above what a Watch keeps.
const maxGroups = 10_000

// groupFields is built on first use, since most commands need no recording.
var groupFields = sync.OnceValue(func() *tuple[inspect.Group] {
	return tupleOf(1,
		elementOf(asText, func(v *inspect.Group) *string { return &v.Pattern }),
		elementOf(asTime, func(v *inspect.Group) *time.Time { return &v.Last }),
		elementOf(asDuration, func(v *inspect.Group) *time.Duration { return &v.Watched }),
		elementOf(asDuration, func(v *inspect.Group) *time.Duration { return &v.TTL }),
		elementOf(asDuration, func(v *inspect.Group) *time.Duration { return &v.Max }),
		elementOf(asDuration, func(v *inspect.Group) *time.Duration { return &v.P50 }),
		elementOf(asInt64, func(v *inspect.Group) *int64 { return &v.Released }),
		elementOf(asInt64, func(v *inspect.Group) *int64 { return &v.Expired }),
		elementOf(asInt64, func(v *inspect.Group) *int64 { return &v.Unknown }),
		elementOf(asInt64, func(v *inspect.Group) *int64 { return &v.Lost }),
		elementOf(asBool, func(v *inspect.Group) *bool { return &v.Folded }),
		// Without these, a replay would compare a leader's term with the short ones of its deploy.
		elementOf(asInt, func(v *inspect.Group) *int { return &v.Election.HandoversLeft }),
		elementOf(asDuration, func(v *inspect.Group) *time.Duration { return &v.Election.Surplus }),
		// Without these, a replay would have another usual hold time than the live view, or one where that had none.
		elementOf(asDuration, func(v *inspect.Group) *time.Duration { return &v.Longest }),
		elementOf(asInt64, func(v *inspect.Group) *int64 { return &v.Inconclusive }),
		elementOf(asInt64, func(v *inspect.Group) *int64 { return &v.Late }),
		elementOf(asInt64, func(v *inspect.Group) *int64 { return &v.Simultaneous }),
	)
})

func findGroup(groups inspect.Groups, pattern string) (at int, found bool) {
	return slices.BinarySearchFunc(groups, pattern, func(g *inspect.Group, pattern string) int {
		return cmp.Compare(g.Pattern, pattern)
	})
}

// groups writes the groups that have changed, and only the pattern of those that are gone.
func (e *encoder) groups(groups inspect.Groups) {
	var changed []inspect.Group
	for _, g := range e.st.groups {
		if _, stays := findGroup(groups, g.Pattern); !stays {
			changed = append(changed, inspect.Group{Pattern: g.Pattern})
		}
	}
	for _, g := range groups {
		if g.Holds() == 0 { // it has only evidence for verdicts, and would read as gone
			continue
		}
		if at, known := findGroup(e.st.groups, g.Pattern); !known || !groupFields().same(g, e.st.groups[at]) {
			changed = append(changed, *g)
		}
	}
	if len(changed) > 0 {
		e.put("gr", func(o *line) { groupFields().list().write(e, o, changed) })
	}
}

func (s *state) readGroups(in *scanner) {
	s.groups = slices.Clone(s.groups) // earlier snapshots have the list
	in.list(func(int) {
		g := new(inspect.Group)
		groupFields().read(s, in, g)
		g.FromRecording = true
		switch at, known := findGroup(s.groups, g.Pattern); {
		case known && g.Holds() == 0:
			s.groups = slices.Delete(s.groups, at, at+1)
		case known:
			s.groups[at] = g
		case len(s.groups) < maxGroups:
			s.groups = slices.Insert(s.groups, at, g)
		default:
			in.fail()
		}
	})
}
