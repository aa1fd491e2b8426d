package report

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/record"
	"dlock/ui/internal/words"
)

// This file decides the order and the names of findings in a report.

// isLockBug reports whether a finding is a fault in how clients use a lock, unless it is minor or muted.
// A lost lock is a result of its outage.
func isLockBug(f inspect.Finding) bool {
	bug := f.ID == evidence.FindingRetaken || evidence.KindOf(f.ID).Is(evidence.LockBug) && f.ID != evidence.FindingLost
	return bug && f.Severity != inspect.Low
}

// provenBugs is the set of the lock bugs that were proven at least once in their group.
func provenBugs(s *record.Summary) map[topic]bool {
	proven := make(map[topic]bool)
	for _, f := range s.Findings {
		if isProvenBug(f) {
			proven[topic{groupOf(s, f.Key), f.ID}] = true
		}
	}
	return proven
}

func isProvenBug(f record.Found) bool {
	return isLockBug(f.Finding) && f.Severity == inspect.High && !f.Unconfirmed
}

// isStuck reports whether a status says that a lock keeps clients out, or may do so. The other problems
// are lock bugs or follow from outages.
func isStuck(status inspect.StatusName) bool {
	switch status {
	case inspect.StatusSplit, inspect.StatusDeadlock, inspect.StatusBlocking, inspect.StatusConvoy, inspect.StatusLeak,
		inspect.StatusNoExpiry, inspect.StatusOverdue:
		return true
	}
	return false
}

// saysStuck reports whether a finding is a reason for one of those statuses.
func saysStuck(f inspect.Finding) bool {
	lacksRenewals := f.ID == evidence.FindingUnrenewed || f.ID == evidence.FindingRenewalStopped
	return isStuck(inspect.StatusName(f.ID)) || lacksRenewals
}

// lockBugsFirst returns a copy of the summary in which lock bugs precede all other findings and locks.
// An outage gives every lock a finding, which would push them out of the lists.
func lockBugsFirst(s *record.Summary) *record.Summary {
	out := *s
	buggy := make(map[string]bool)
	out.Findings = moveToFront(s.Findings, func(f record.Found) bool { return isLockBug(f.Finding) })
	out.Findings = moveToFront(out.Findings, isProvenBug)
	for _, f := range out.Findings {
		if isLockBug(f.Finding) {
			buggy[f.Key] = true
		}
	}
	out.Locks = moveToFront(s.Locks, func(l record.LockSummary) bool { return buggy[l.Key] })
	return &out
}

func moveToFront[T any](all []T, selected func(T) bool) []T {
	front := slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !selected(one) })
	return append(front, slices.DeleteFunc(slices.Clone(all), selected)...)
}

// duringShortage reports whether a finding only repeats, for one lock, that too few nodes were readable.
func duringShortage(s *record.Summary, f *record.Found) bool {
	return f.ID == evidence.FindingUnknown && slices.ContainsFunc(s.Shortages, func(o record.Shortage) bool {
		return !f.From.Before(o.From) && !f.To.After(o.To)
	})
}

func findingName(f inspect.Finding) string {
	if f.Unconfirmed {
		return own(words.FindingName(f)) + " (unconfirmed)"
	}
	return own(words.FindingName(f))
}
