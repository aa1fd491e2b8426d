package who

import (
	"cmp"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// releasingGroups returns the groups in which a sample or a poll has shown a release, even a late one.
func (r Report) releasingGroups() map[string]bool {
	groups, polled := make(map[string]bool), cmp.Or(r.Polling, new(Polling)).Last.Groups
	released := func(h trace.Hold) bool { return h.Ending == trace.Released || !h.LateRelease.IsZero() }
	for _, l := range r.Locks {
		g := polled.Of(l.Key)
		if polledRelease := g != nil && g.Released > 0; polledRelease || l.StrayReleases > 0 || slices.ContainsFunc(l.Holds, released) {
			groups[dialect.GroupOf(l.Key)] = true
		}
	}
	return groups
}

// NeverReleased returns the locks without a finding that expired and were acquired with another token, in
// groups without any release. A key that is meant to expire looks like that, but so does a job that
// always overruns if its late releases were not sampled.
func (r Report) NeverReleased() []Lock {
	releasing := r.releasingGroups()
	return slices.DeleteFunc(slices.Clone(r.Locks), func(l Lock) bool {
		hasFinding := slices.ContainsFunc(r.Findings, func(f trace.Finding) bool { return f.DB == l.DB && f.Key == l.Key })
		return hasFinding || !l.reacquiredAfterExpiry() || releasing[dialect.GroupOf(l.Key)]
	})
}

func (l Lock) reacquiredAfterExpiry() bool {
	for i := 1; i < len(l.Holds); i++ {
		if before := l.Holds[i-1]; before.Ending == trace.Expired && before.TokenHash != l.Holds[i].TokenHash {
			return true
		}
	}
	return false
}
