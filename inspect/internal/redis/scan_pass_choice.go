package redis

import (
	"slices"
	"time"
)

// This file chooses the passes of a scan. One main pass is the authority on which keys exist. If that needs all names
// and is slow, matched passes run ahead of it. Matching saves round trips and bytes, but none of the server's time.

const (
	// A pass over all names needs no help if it ends within soon, which is well within a run of dlock why.
	soon = 8 * time.Second
	// A survey only serves a hint, so it may lengthen a scan to surveyTime or by surveyDelay, or bring surveyNames
	// over a slow link.
	surveyTime, surveyDelay, surveyNames = 4 * time.Second, 2 * time.Second, 50_000
	// surveyEvery is how often a Watch counts the locks that do not match.
	surveyEvery = time.Minute
)

// isMuchFaster leaves a margin for the error of an estimate.
func isMuchFaster(one, other time.Duration) bool { return one < other/3*2 }

// needsAllNames reports whether no pattern can stand for the keys that the scan is to find. A search with a
// survey makes do with the names of that, since the survey reports what it has left out.
func (srv *server) needsAllNames(s *scanState) bool {
	reportsAll := srv.Scanned != nil && !srv.NamesOnly
	return s.discover && !s.survey.running || reportsAll || s.covering == allNames
}

// expectedKeys is the size of the database. If the server does not report it, a long pass is assumed to go on.
func (srv *server) expectedKeys(of *pass) int64 {
	const assumedFactor = 10
	if keys := srv.keyCount(); keys > 0 {
		return keys
	}
	return assumedFactor * of.visited
}

// mainPattern returns the pattern for the next page of the main pass. It only narrows during a pass.
func (srv *server) mainPattern(s *scanState) string {
	switch {
	case srv.needsAllNames(s):
		return allNames
	case !s.survey.running || s.survey.givenUp:
		return s.covering
	}

	keys := srv.expectedKeys(&s.pass)
	if s.canSurveyAllNames(keys) {
		return allNames
	}
	hasTime := s.isRepeated || s.discover || s.pacer.estimate(lockNames, keys).total() <= surveyTime
	if hasTime && areLockNames(s.patterns) && s.survey.outside < surveyNames {
		return lockNames
	}
	return s.covering
}

// canSurveyAllNames reports whether a hint is worth the names of so many keys.
func (s *scanState) canSurveyAllNames(keys int64) bool {
	withNames := s.pacer.estimate(allNames, keys).total()
	switch {
	case withNames <= surveyTime:
		return true
	case s.isRepeated: // no user waits for it
		return keys <= s.pacer.link().scale(surveyNames)
	}
	return withNames-s.pacer.estimate(s.covering, keys).total() <= surveyDelay
}

// countingPattern returns the pattern with which the locks of another database are counted. anyName includes those
// that match no glob.
func countingPattern(l link, globs []string, anyName bool, keys int64) string {
	switch {
	case !anyName:
		return coveringPattern(globs)
	case keys > l.scale(surveyNames) && areLockNames(globs):
		return lockNames
	}
	return allNames
}

// readsAhead reports whether the main pass goes on between polls. A user waits for the first one.
func (srv *server) readsAhead(s *scanState) bool {
	const worthAConnection = 5000 // keys on a slow link
	keys := srv.expectedKeys(&s.pass)
	takesManyPolls := keys > largeKeyspace || keys-s.visited > s.pacer.link().scale(worthAConnection)
	return s.Passes == 0 && takesManyPolls
}

// matchedPatterns returns the patterns that may run ahead of a pass over all names. The globs have a pass of their
// own, since the server tests a prefix twice as fast as it searches for a word.
func matchedPatterns(s *scanState) (patterns []string) {
	globs := slices.DeleteFunc(slices.Clone(s.patterns), func(glob string) bool { return glob == allNames })
	if covering := coveringPattern(globs); covering != allNames {
		patterns = append(patterns, covering)
	}
	if s.discover || len(globs) < len(s.patterns) {
		patterns = append(patterns, lockNames)
	}
	return patterns
}

// suspendsMainPass reports whether the matched passes have the link to themselves. The main pass goes on if one of them
// has failed or matches too many names, since nothing else would find those locks.
func (s *scanState) suspendsMainPass() bool {
	if !s.wantsOnlyLocks || len(s.matched) == 0 || s.pages == 0 {
		return false
	}
	return !slices.ContainsFunc(s.matched, func(m *matchedPass) bool {
		return m.names >= maxMatchedNames || m.reader.hasFailed()
	})
}

// needsPass reports whether a matched pass is to begin.
func (srv *server) needsPass(s *scanState, m *matchedPass) bool {
	if !s.suspendsMainPass() {
		return srv.isWorthMatching(s, m.pattern)
	}
	last := s.matched[len(s.matched)-1]
	isCoveredByLast := m != last && last.pattern == lockNames && areLockNames(s.patterns)
	return !m.complete && !isCoveredByLast
}

// isWorthMatching reports whether a pass with a pattern would end well before the main pass does.
func (srv *server) isWorthMatching(s *scanState, pattern string) bool {
	const measurableAfter = 2 * time.Second
	keysLeft := max(0, srv.expectedKeys(&s.pass)-s.visited)
	main := s.pacer.estimate(allNames, keysLeft)
	timeLeft := main.total()
	if elapsed := srv.Now().Sub(s.started); elapsed >= measurableAfter && s.visited > 0 {
		timeLeft = max(timeLeft, elapsed/time.Duration(s.visited)*time.Duration(keysLeft))
	}
	if timeLeft <= soon {
		return false
	}

	// The passes compete for one share of the server's time, as far as the link lets the main pass use it.
	shareInUse := float64(main.byShare) / float64(max(1, main.total()))
	matched := s.pacer.estimate(pattern, keysLeft)
	matched.byShare += time.Duration(float64(matched.byShare) * shareInUse * float64(len(s.matched)))
	return isMuchFaster(matched.total(), timeLeft)
}
