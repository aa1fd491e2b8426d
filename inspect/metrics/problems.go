package metrics

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/lockcore/metrics/group"
)

// An alert about the group "other" does not say where to look, so a group with a problem takes the place
// of one without.

// noProblem is the urgency of a group whose locks have no problem.
var noProblem = sync.OnceValue(func() int { return len(inspect.Statuses()) })

// urgency orders the statuses that are problems, the most urgent lowest.
func urgency(s inspect.Status) int {
	if s.Name == inspect.StatusNoExpiry {
		// Keys without a TTL may be there for good, and must not keep out a lock that becomes overdue.
		return max(s.Rank(), inspect.StatusNamed("overdue?").Rank()+1)
	}
	return s.Rank()
}

// placeProblems gives the groups with a problem their own series, as far as the bound allows. It reports
// whether that displaced a group, which makes t outdated.
func (c *Collector) placeProblems(t tally, now time.Time) (displaced bool) {
	placed := c.set.Groups()
	var waiting []string
	for name := range t.urgencies {
		if slices.Contains(placed, name) {
			c.set.Use(name, now, c.drop) // the problem may be a lock that is gone
		} else {
			waiting = append(waiting, name)
		}
	}
	if len(waiting) == 0 {
		return false
	}
	slices.SortFunc(waiting, func(a, b string) int {
		return cmp.Or(cmp.Compare(t.urgencyOf(a), t.urgencyOf(b)), strings.Compare(a, b))
	})
	// The group with the least to lose comes first. One with short holds may have no lock at this instant.
	slices.SortStableFunc(placed, func(a, b string) int {
		return cmp.Or(
			cmp.Compare(t.urgencyOf(b), t.urgencyOf(a)),
			cmp.Compare(t.size(a)+c.ended[a], t.size(b)+c.ended[b]),
		)
	})
	for i := range min(len(waiting), len(placed)) {
		// On a tie the series stay, so that their alerts do not start over.
		if t.urgencyOf(waiting[i]) >= t.urgencyOf(placed[i]) {
			break
		}
		c.drop(placed[i])
		placed[i] = waiting[i]
		displaced = true
	}
	if displaced {
		// A Set gives up only places that have long been unused. This one was full, so the bound is the same.
		c.set = group.NewSet(len(placed))
		for _, name := range placed {
			c.set.Use(name, now, c.drop)
		}
	}
	return displaced
}

func (t tally) urgencyOf(name string) int {
	if u, ok := t.urgencies[name]; ok {
		return u
	}
	return noProblem()
}

// size is the number of locks in a group.
func (t tally) size(name string) (n int64) {
	if g := t.groups[name]; g != nil {
		for _, locks := range g.states {
			n += int64(locks)
		}
	}
	return n
}

// leaks adds up the locks of each leak, by the pattern of [leakOf].
type leaks map[string]leak

type leak struct {
	group string // of the lock that has the status leak, or ""
	size  int
}

// leakOf is the pattern that the locks of one leak share, or "" for a lock that is in none. It may span
// several groups of the metrics, which never fold words.
func leakOf(s *inspect.Snapshot, l *inspect.Lock) string {
	if !l.InLeak() {
		return ""
	}
	if g := s.Groups.Of(l.ID.Key); g != nil {
		return g.Pattern
	}
	return group.Of(l.ID.Key)
}

// byGroup has each leak's size under the label of its problem. A muted leak is no problem, and is left out.
func (all leaks) byGroup() map[string]int {
	sizes := make(map[string]int)
	for _, k := range all {
		if k.group != "" {
			sizes[k.group] += k.size
		}
	}
	return sizes
}
