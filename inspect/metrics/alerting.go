package metrics

import (
	"time"

	"dlock/inspect"
	"dlock/lockcore/metrics/group"
)

// This file names the locks behind the counts, since no key becomes a label.

// Problem is a lock that needs attention, or a whole leak.
type Problem struct {
	// Lock is, for a leak, the one that has its alarm.
	Lock   *inspect.Lock
	Status inspect.Status
	// Group is the label under which it is counted, which may be that of all other groups.
	Group string
	// IsPastLimit says that it has passed a stated limit, for which the alert does not wait.
	IsPastLimit bool
	// Leak is the pattern that the locks of a leak share, and LeakSize their number. They are zero for other statuses.
	Leak     string
	LeakSize int
}

// Problems returns those of the last Snapshot that Observe took in, and must not run beside it. Like the counts, they
// lack the keys that the first scan has not covered.
func (c *Collector) Problems() []Problem { return c.problems }

// GroupOf is the label of a key's group, if that has its own series.
func GroupOf(key string) string { return group.Label(resource(key)) }

// problemStatus is the status for which a lock is listed as a problem, or zero. Some alerts also count locks whose
// own status is no problem.
func problemStatus(s *inspect.Snapshot, l *inspect.Lock, status inspect.Status) inspect.Status {
	leak := inspect.Status{Name: inspect.StatusLeak}
	switch {
	case l.InLeak() && status.Rank() > leak.Rank():
		return inspect.Status{} // another lock stands for it
	case status.Problem():
		return status
	case l.Is(string(inspect.Split), s.At):
		return inspect.Status{Name: inspect.StatusSplit}
	case isPastLimit(l, s.At):
		return inspect.Status{Name: inspect.StatusOverdue}
	}
	return inspect.Status{}
}

func isPastLimit(l *inspect.Lock, now time.Time) bool {
	return l.Standing(now) == inspect.PastLimit && !l.Muted
}

// listProblems goes by the classes, and so reads no healthy lock.
func (c *Collector) listProblems(s *inspect.Snapshot, leaking leaks) (all []Problem) {
	lacksQuorum := s.Target.Up() < s.Target.Needed()
	isProblem := func(k class) bool {
		isDueToOutage := lacksQuorum && k.problem.Name == inspect.StatusUnknown
		return k.problem.Name != "" && !isDueToOutage
	}
	for l, k := range c.classes.Members(isProblem) {
		p := Problem{Lock: l, Status: k.problem, Group: k.group, IsPastLimit: isPastLimit(l, s.At)}
		if k.problem.Name == inspect.StatusLeak {
			p.Leak = k.leak
			p.LeakSize = leaking[k.leak].size
		}
		all = append(all, p)
	}
	return all
}
