package metrics

import (
	"dlock/inspect"
	"dlock/inspect/period"
	"dlock/lockcore/metrics/group"
)

// This file names the locks behind the counts, since no key becomes a label.

// Problem is a lock that needs attention, or a whole leak.
type Problem = period.Sighting

// Problems returns those of the last Snapshot that Observe took in, and must not run beside it. Like the counts, they
// lack the keys that the first scan has not covered.
func (c *Collector) Problems() []Problem { return c.problems }

// GroupOf is the label of a key's group, if that has its own series.
func GroupOf(key string) string { return group.Label(resource(key)) }

// listProblems goes by the classes, and so reads no healthy lock.
func (c *Collector) listProblems(s *inspect.Snapshot, leaking leaks) (all []Problem) {
	quorum := s.Quorum()
	isProblem := func(k class) bool { return k.problem.Name != "" && !quorum.Explains(k.problem) }
	for l, k := range c.classes.Members(isProblem) {
		p := Problem{Lock: l, Status: k.problem, Group: k.group, IsPastLimit: l.IsPastLimit(s.At)}
		if k.problem.Name == inspect.StatusLeak {
			p.Leak = k.leak
			p.LeakSize = leaking[k.leak].size
		}
		all = append(all, p)
	}
	return all
}
