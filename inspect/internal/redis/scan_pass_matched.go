package redis

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/store"
)

// A matched pass ends after maxMatchedNames names, since its pattern then leaves out too little to save time.
const maxMatchedNames = 20_000

// matchedPass is an extra SCAN with a MATCH pattern, which runs alongside a slow main pass over all names. Its replies
// are small, so it finds locks sooner. Once it has ended, a lock that matches the globs and that it has not returned is
// known to have been acquired after coversFrom.
type matchedPass struct {
	pass
	reader   pageReader
	names    int  // how many names this pass has returned
	complete bool // this pass has reached its end at least once
	nextDue  time.Time
	// A key that has existed since coversFrom is certain to be found. It is the start time of this pass. If this pass
	// began at the main pass's cursor instead of 0, it is the start time of the main pass, which covered the earlier
	// keys.
	coversFrom time.Time
}

// startReaders starts the background readers, which continue the passes of a Watch until the next poll.
func (srv *server) startReaders(ctx context.Context, s *scanState, f *store.Find) {
	if !s.running || s.pages == 0 {
		return
	}
	// After a preview, the same poll resumes the scan itself, which is faster than a background reader with its pauses.
	if s.IsPreview {
		return
	}
	job := readerJob{pacer: s.pacer, runID: s.origin.runID, maxIdle: 2*f.Interval + drainGrace}
	if srv.readsAhead(s) && !s.suspendsMainPass() {
		s.reader.start(ctx, job, s.pass)
	}
	for _, m := range s.matched {
		isDue := !m.running && m.names < maxMatchedNames && !srv.Now().Before(m.nextDue)
		if isDue && srv.needsPass(s, m) {
			m.begin(s, srv.Now())
		}
		if m.running {
			m.reader.start(ctx, job, m.pass)
		}
	}
}

func (m *matchedPass) begin(s *scanState, now time.Time) {
	m.start(now)
	m.names = 0
	m.coversFrom = now
	// A matched pass that has never finished starts at the main pass's cursor instead of 0, since the main pass has
	// already returned the names before that cursor.
	if !m.complete {
		m.cursor = s.cursor
		m.visited = s.visited
		m.coversFrom = s.started
	}
}

func (m *matchedPass) stop() {
	m.reader.stop()
	m.running = false
}

// stopReaders stops all background SCANs: the [pageReader] of the main pass, and that of each extra pass with a MATCH
// pattern in s.matched. Pages that were fetched but not yet processed are dropped.
func (s *scanState) stopReaders() {
	s.reader.stop()
	for _, m := range s.matched {
		m.stop()
	}
}

// takeMatched returns the locks that the matched passes have found since the last poll. With an error, it returns what
// it has found until then.
func (srv *server) takeMatched(ctx context.Context, c *cost, s *scanState) (found []string, err error) {
	for _, m := range s.matched {
		pages, names := m.reader.take(srv.Now())
		if len(pages) == 0 {
			continue
		}
		locks, err := srv.selectEarlyLocks(ctx, c, s, names)
		if err != nil {
			m.reader.stop()
			return found, err
		}
		found = append(found, locks...)
		for _, one := range pages {
			m.advance(one)
		}

		m.names += len(names)
		if !m.running {
			s.recordMatchedPass(m)
			m.complete = true
			// Each matched pass may use an equal part of s.budget, the share of the server's time for repeated scans.
			m.nextDue = m.started.Add(time.Duration(float64(m.spent) * float64(len(s.matched)) / s.budget))
		} else if m.names >= maxMatchedNames {
			m.stop()
		}
	}
	return found, nil
}

// recordMatchedPass is called when the matched pass m has ended. If m's pattern matches every name that the globs
// match, it moves s.MatchBegan forward to m.coversFrom. The scan is certain to have found each key that matches the
// globs and has existed since s.MatchBegan.
func (s *scanState) recordMatchedPass(m *matchedPass) {
	coversGlobs := m.pattern != lockNames || areLockNames(s.patterns)
	if coversGlobs && m.coversFrom.After(s.MatchBegan) {
		s.MatchBegan = m.coversFrom
	}
}

// isMatched reports whether a complete matched pass would have listed a key by its name alone. See
// [store.Request.Matched].
func (srv *server) isMatched(key string, globs []string) bool {
	matches := func(glob string) bool { return glob != allNames && dialect.GlobMatches(glob, key) }
	return srv.of.libraries.Expects(key) && slices.ContainsFunc(globs, matches)
}

// matchedPercents returns the scan's progress in percent: for the names that match the globs, and for the names that
// contain the word lock.
func (srv *server) matchedPercents(s *scanState) (globs, word int) {
	globs = s.Percent
	word = s.Percent
	for _, m := range s.matched {
		percent := max(s.Percent, m.percent(srv.keyCount()))
		if m.complete {
			percent = 100
		}
		if m.pattern == lockNames {
			word = percent
		} else {
			globs = percent
		}
	}
	if areLockNames(s.patterns) {
		globs = max(globs, word)
	}
	return globs, word
}
