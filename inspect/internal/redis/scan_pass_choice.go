package redis

import (
	"slices"
	"time"
)

// This file chooses the passes of a scan and their patterns. One main pass decides which keys exist. If it needs all
// names and is slow, matched passes (SCAN with MATCH) run ahead of it to find locks sooner.
// Matching saves round trips and bytes, but none of the server's time.

const (
	// No matched pass is started if the main pass will end within soon, which is well within a run of dlock why.
	soon = 8 * time.Second
	// A [survey] only produces a hint, so its cost is bounded. It fetches all names if the whole scan then takes at
	// most surveyTime. A one-time scan also does so if that adds at most surveyDelay. A Watch also does so if the
	// database has at most surveyNames keys, or proportionally more on a fast link.
	surveyTime, surveyDelay, surveyNames = 4 * time.Second, 2 * time.Second, 50_000
	// surveyEvery is how often a Watch counts the locks that match no glob.
	surveyEvery = time.Minute
)

// isMuchFaster reports whether the first duration is under two thirds of the second. The margin allows for the error of
// estimates.
func isMuchFaster(one, other time.Duration) bool { return one < other/3*2 }

// needsAllNames reports whether SCAN must use the pattern *, because no narrower pattern matches all keys that the scan
// is to find. A scan that discovers locks needs all names too, unless it runs a survey. mainPattern may then narrow the
// pattern to save time, and the survey reports that names were left out.
func (srv *server) needsAllNames(s *scanState) bool {
	reportsAll := srv.Scanned != nil && !srv.NamesOnly
	return s.discover && !s.survey.running || reportsAll || s.covering == allNames
}

// expectedKeys is the size of the database. If the server does not report it, it is assumed to be ten times the number
// of keys that the pass has visited so far.
func (srv *server) expectedKeys(of *pass) int64 {
	const assumedFactor = 10
	if keys := srv.keyCount(); keys > 0 {
		return keys
	}
	return assumedFactor * of.visited
}

// mainPattern returns the MATCH pattern for the next page of the main pass. During a pass, the pattern may become
// narrower but not wider.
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

// canSurveyAllNames reports whether fetching the names of this many keys is cheap enough for a survey.
func (s *scanState) canSurveyAllNames(keys int64) bool {
	withNames := s.pacer.estimate(allNames, keys).total()
	switch {
	case withNames <= surveyTime:
		return true
	// A survey does not delay a Watch's first rows, so only the number of names to transfer is limited.
	case s.isRepeated:
		return keys <= s.pacer.link().scale(surveyNames)
	}
	return withNames-s.pacer.estimate(s.covering, keys).total() <= surveyDelay
}

// countingPattern returns the pattern with which the locks of another database are counted. anyName says that locks
// which match no glob count too.
func countingPattern(l link, globs []string, anyName bool, keys int64) string {
	switch {
	case !anyName:
		return coveringPattern(globs)
	case keys > l.scale(surveyNames) && areLockNames(globs):
		return lockNames
	}
	return allNames
}

// readsAhead reports whether a [pageReader] is to continue the main pass between polls. That is so only for a first
// pass that would take many polls, since a user waits for its result.
func (srv *server) readsAhead(s *scanState) bool {
	const worthAConnection = 5000 // the fewest remaining keys that justify a second connection on a slow link
	keys := srv.expectedKeys(&s.pass)
	takesManyPolls := keys > largeKeyspace || keys-s.visited > s.pacer.link().scale(worthAConnection)
	return s.Passes == 0 && takesManyPolls
}

// matchedPatterns returns a MATCH pattern for each [matchedPass]: one that covers the globs, and lockNames if locks
// outside the globs are wanted. The two are kept apart, since the server tests a prefix such as lock:* twice as fast as
// it searches each name for a word.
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

// suspendsMainPass reports whether the main pass pauses, so that the passes in s.matched have the network to
// themselves. The main pass does not pause if one of those passes has failed or has given up after maxMatchedNames
// names, since only the main pass can then find the remaining locks.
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

	// The main pass and the matched passes compete for the scan's share of the server's time, which slows each matched
	// pass. shareInUse is the fraction of that share that the main pass uses. It is below 1 if the network is too slow
	// for the main pass to use the whole share.
	shareInUse := float64(main.byShare) / float64(max(1, main.total()))
	matched := s.pacer.estimate(pattern, keysLeft)
	matched.byShare += time.Duration(float64(matched.byShare) * shareInUse * float64(len(s.matched)))
	return isMuchFaster(matched.total(), timeLeft)
}
