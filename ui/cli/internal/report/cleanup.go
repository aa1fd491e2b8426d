package report

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/record"
)

// The cleanup of a leak reads each key about once a second, as a waiter would. This file keeps those reads
// from being reported as waiters.

// readByCleanup is the set of the leaked locks whose only sign of waiters is frequent access, if most locks of
// their leak have that sign. Waiters usually want only a few.
func readByCleanup(s *record.Summary) map[string]bool {
	// A lock that was accessed all along never counts as leaked, and no cleanup explains its accesses.
	wasLeaked := make(map[string]bool)
	for _, f := range s.Findings {
		if f.ID == evidence.FindingLeak || f.ID == evidence.FindingLeaked {
			wasLeaked[f.Key] = true
		}
	}

	keys := make(map[string]bool)
	sameLeak := func(h record.StuckHold) [2]string { return [2]string{s.GroupOf(h.Key), string(h.Status.Name)} }
	for _, same := range partition(s.Stuck, sameLeak) {
		accessed := slices.DeleteFunc(slices.Clone(same), func(h record.StuckHold) bool {
			return !h.LikelyAwaited || h.MostWaiters > 0 || h.Refused > 0
		})
		if same[0].Status.Name != inspect.StatusLeak || 2*len(accessed) <= len(same) {
			continue
		}
		for _, h := range accessed {
			keys[h.Key] = wasLeaked[h.Key]
		}
	}
	return keys
}

// withoutGuessedWaiters returns a copy of the summary that claims no waiters for the locks of [readByCleanup].
func withoutGuessedWaiters(s *record.Summary) *record.Summary {
	guessed := readByCleanup(s)
	claimsWaiters := func(f inspect.Finding) bool {
		return f.ID == evidence.FindingLikelyWaiters || f.ID == evidence.FindingUnrenewed
	}

	out := *s
	out.Findings = slices.DeleteFunc(slices.Clone(s.Findings), func(f record.Found) bool {
		return guessed[f.Key] && claimsWaiters(f.Finding)
	})
	out.Stuck = slices.Clone(s.Stuck)
	for i, h := range s.Stuck {
		out.Stuck[i].LikelyAwaited = h.LikelyAwaited && !guessed[h.Key]
	}
	out.Locks = slices.Clone(s.Locks)
	for i := range out.Locks {
		l := &out.Locks[i]
		if guessed[l.Key] && l.Status.Name == inspect.StatusBlocking && l.Status.Unconfirmed {
			l.Status = inspect.StatusNamed(inspect.StatusLeak)
		}
		if guessed[l.Key] && claimsWaiters(l.Worst) {
			l.Worst = inspect.Finding{ID: evidence.FindingLeaked, Severity: l.Worst.Severity}
		}
	}
	return &out
}
