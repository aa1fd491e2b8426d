package redis

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/store"
)

// maxMatchedNames ends a matched pass whose pattern leaves out too little to be of use.
const maxMatchedNames = 20_000

// matchedPass runs ahead of a slow pass over all names. It says which keys to read sooner, and once it has ended,
// that any other lock under the globs is new.
type matchedPass struct {
	pass
	reader   pageReader
	names    int  // of this pass
	complete bool // some pass has reached its end
	nextDue  time.Time
	// coversFrom is the start of this pass, or of the main one if that has had its first names.
	coversFrom time.Time
}

// startReaders lets the passes of a Watch go on until the next poll.
func (p *probe) startReaders(ctx context.Context, s *scanState, f *store.Find) {
	if !s.running || s.pages == 0 {
		return
	}
	if s.IsPreview { // the rest of the poll fetches pages faster than a paced reader would
		return
	}
	job := readerJob{pacer: s.pacer, runID: s.origin.runID, maxIdle: 2*f.Interval + drainGrace}
	if p.readsAhead(s) && !s.suspendsMainPass() {
		s.reader.start(ctx, job, s.pass)
	}
	for _, m := range s.matched {
		isDue := !m.running && m.names < maxMatchedNames && !p.Now().Before(m.nextDue)
		if isDue && p.needsPass(s, m) {
			m.begin(s, p.Now())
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
	if !m.complete { // the main pass has just seen the names before its cursor
		m.cursor = s.cursor
		m.visited = s.visited
		m.coversFrom = s.started
	}
}

func (m *matchedPass) stop() {
	m.reader.stop()
	m.running = false
}

// stopReaders ends all work between polls.
func (s *scanState) stopReaders() {
	s.reader.stop()
	for _, m := range s.matched {
		m.stop()
	}
}

// takeMatched returns the locks that the matched passes have found since the last poll, also with an error.
func (p *probe) takeMatched(ctx context.Context, c *cost, s *scanState) (found []string, err error) {
	for _, m := range s.matched {
		pages, names := m.reader.take(p.Now())
		if len(pages) == 0 {
			continue
		}
		locks, err := p.pickEarly(ctx, c, s, names)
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
			s.noteMatched(m)
			m.complete = true
			// The passes share the budget for repeated scans.
			m.nextDue = m.started.Add(time.Duration(float64(m.spent) * float64(len(s.matched)) / s.budget))
		} else if m.names >= maxMatchedNames {
			m.stop()
		}
	}
	return found, nil
}

// noteMatched follows the end of a matched pass.
func (s *scanState) noteMatched(m *matchedPass) {
	coversGlobs := m.pattern != lockNames || areLockNames(s.patterns)
	if coversGlobs && m.coversFrom.After(s.MatchBegan) {
		s.MatchBegan = m.coversFrom
	}
}

// isMatched reports whether the pass of [store.Request.Matched] would have reported a key, whatever it stores.
func (p *probe) isMatched(key string, globs []string) bool {
	matches := func(glob string) bool { return glob != allNames && dialect.GlobMatches(glob, key) }
	return p.of.libraries.Expects(key) && slices.ContainsFunc(globs, matches)
}

// matchedPercents returns how far the scan has come with the names that match the globs, and with those that contain
// the word lock.
func (p *probe) matchedPercents(s *scanState) (globs, word int) {
	globs = s.Percent
	word = s.Percent
	for _, m := range s.matched {
		percent := max(s.Percent, m.percent(p.keyCount()))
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
