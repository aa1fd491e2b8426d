package who

import (
	"slices"

	"dlock/inspect/trace"
)

// NeverReleased returns the locks without a finding that expired and were acquired with another token, in
// groups without any release. A key that is meant to expire looks like that, but so does a job that
// always overruns if its late releases were not sampled.
func (r Report) NeverReleased() []Lock {
	return slices.DeleteFunc(slices.Clone(r.Locks), func(l Lock) bool {
		hasFinding := slices.ContainsFunc(r.Findings, func(f trace.Finding) bool {
			return f.DB == l.DB && f.Key == l.Key
		})
		return hasFinding || !l.mayAlwaysOverrun()
	})
}

func (l Lock) mayAlwaysOverrun() bool {
	for i := 1; i < len(l.Holds); i++ {
		before := l.Holds[i-1]
		if l.Group.MayAlwaysOverrun(before) && before.TokenHash != l.Holds[i].TokenHash {
			return true
		}
	}
	return false
}
