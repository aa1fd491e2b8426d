package redis

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/stall"
	"dlock/inspect/store"
)

// scanState is the search of one node's keyspace, which a Watch continues in each poll.
type scanState struct {
	scanScope
	store.Progress

	pass    // the main one
	reader  pageReader
	matched []*matchedPass
	// wantsOnlyLocks is [Options.OnlyLockNames] for this poll, during the first pass.
	wantsOnlyLocks bool
	// leavesMatches says that a search has given up on the names that match its patterns, and goes on for the others.
	leavesMatches bool

	pacer    *pacer
	origin   cursorOrigin
	restarts int // because the server was another one
	passSchedule

	passNames
	coverage coverage // of the last poll
}

// scanScope is what a scan is to find.
type scanScope struct {
	exact       []string // full key names, which are read in each pass without a scan
	patterns    []string
	covering    string // one pattern for all of them
	discover    bool   // see store.Find
	giveUp      int    // likewise
	isRepeated  bool   // by a Watch, whose polls limit it
	unthrottled bool
}

// passSchedule keeps repeated passes within their budget.
type passSchedule struct {
	budget     float64 // the share of the server's time
	costs      stall.ScanCosts
	lastSpent  time.Duration // the server time of the last complete pass
	lastPasses recentPasses
	nextDue    time.Time
}

// passNames is what a scan keeps of the names that it gets.
type passNames struct {
	seen        *store.NameSet // the locks of this pass, or of all nodes if it is shared
	spare       *store.NameSet // empty, from the last pass
	shared      bool
	found       []string            // a reused buffer for the result of scan
	sightings   []evidence.Sighting // possible companions that have not been checked yet
	undelivered undelivered
	filter      keyFilter
	others      *otherLocks // nil except in a Watch for one key
	survey      survey
	cacheSample cacheSample
	forms       spotCheckState
	siblings    *siblingCounter // nil unless this pass searches for isolated keys
	named       namedSiblings   // of that pass, once it has ended
	firstNames  *scannedNames   // nil except at the start of a Watch that discovers locks
}

// newScan prepares a scan for the globs. A glob without wildcards is read directly, which needs no
// pass over a large keyspace. A companion's name is still scanned for, to see whether it exists.
func newScan(srv *server, globs []string, budget float64) scanState {
	s := scanState{pacer: &pacer{server: srv}}
	s.pacer.allow(allowance{share: singleScanShare, count: srv.ScanCount, pageBytes: srv.urgentBytes()})
	s.budget = budget
	for _, glob := range globs {
		name, exact := dialect.GlobName(glob)
		if _, beside := srv.of.libraries.Place(name); exact && !beside {
			s.exact = append(s.exact, name)
		} else {
			s.patterns = append(s.patterns, glob)
		}
	}
	s.covering = coveringPattern(s.patterns)
	return s
}

// scanFor returns the scan that a search continues, or a new one.
func (srv *server) scanFor(f *store.Find) *scanState {
	if s, ok := f.Last.Cursor.(*scanState); ok {
		s.budget = f.Budget
		return s
	}
	s := new(newScan(srv, f.Match, f.Budget))
	s.Cursor = s
	s.giveUp = f.GiveUp
	s.discover = f.Discover
	s.isRepeated = f.Interval > 0
	if slices.Contains(s.patterns, allNames) {
		srv.of.possible.dropSampled()
		s.forms.completesAll = srv.SampleForms && !s.discover && !s.isRepeated
		s.forms.isEnabled = s.forms.completesAll
	} else {
		s.forms.isEnabled = srv.SampleForms && s.discover
	}
	if !s.isRepeated {
		return s
	}
	s.others = newOtherLocks(&srv.of.options, &srv.of.libraries)
	srv.others.Store(s.others)

	if s.discover {
		s.firstNames = newScannedNames(srv.Now())
	}
	if srv.needsAllNames(s) {
		for _, pattern := range matchedPatterns(s) {
			s.matched = append(s.matched, &matchedPass{pass: pass{pattern: pattern}})
		}
	}
	// The globs of a Watch can change, and the readers of its earlier scan would use a second share.
	if earlier := srv.pacer.Swap(s.pacer); earlier != nil {
		earlier.replaced.Store(true)
	}
	return s
}

// trackedScanFactor is how many times further apart the passes of a Watch without a screen are while
// tracking finds the new locks.
const trackedScanFactor = 10

// due reports whether a poll is to scan. background is [store.Find.Background].
func (s *scanState) due(now time.Time, background bool) bool {
	next := s.nextDue
	if background && !next.IsZero() && s.isOnlyACheck() {
		next = next.Add((trackedScanFactor - 1) * s.Every)
	}
	return s.running || !now.Before(next)
}

// isOnlyACheck reports whether tracking has reported each write under the patterns since the last pass
// began.
func (s *scanState) isOnlyACheck() bool {
	isGapless := s.Untracked == "" && !s.Tracked.IsZero() && !s.Tracked.After(s.Began)
	return isGapless && namesAll(s.patterns)
}

// namesAll reports whether each key that matches the globs is read when it is written. That is not so for a glob
// such as *.
func namesAll(globs []string) bool {
	return !slices.ContainsFunc(globs, func(glob string) bool { return !dialect.Names(glob) })
}

// givesUp reports whether the names exceed Find.GiveUp. A search that has read locks continues, since
// a second search would find their idle times reset.
func (s *scanState) givesUp(found []string) bool {
	return !s.discover && s.exceeds(found) && len(s.filter.samples) == 0
}

func (s *scanState) exceeds(found []string) bool { return s.giveUp > 0 && len(found) > s.giveUp }

// leaveMatches is how a search beyond its patterns gives up. A Stream finds the keys that match them, but no others.
func (s *scanState) leaveMatches() {
	s.leavesMatches = true
	s.found = slices.DeleteFunc(s.found, func(name string) bool {
		_, wasRead := s.filter.samples[name]
		return !wasRead && s.isLeftToStream(name)
	})
}

func (s *scanState) isLeftToStream(name string) bool {
	return s.leavesMatches && dialect.MatchesAny(s.patterns, name)
}

// begin starts a main pass. isolated is [Options.Isolated].
func (s *scanState) begin(now time.Time, isolated bool) {
	s.start(now)
	s.origin = cursorOrigin{}
	s.Cut = false
	s.survey.begin(now)
	s.filter.begin(now)
	s.forms.begin(now)
	s.cacheSample = cacheSample{}
	s.siblings = nil
	if isolated && s.discover && s.Passes == 0 {
		s.siblings = newSiblingCounter()
	}
	if !s.shared {
		s.seen = s.spare
		s.spare = nil
		if s.seen == nil {
			s.seen = store.NewNameSet()
		}
	}
}

// finish ends a main pass over so many keys, and schedules the next.
func (s *scanState) finish(keys int64) {
	s.stopReaders()
	s.running = false
	s.Passes++
	s.Unread = s.filter.unread
	s.Denied = s.filter.denied
	s.publishCounts(keys)
	if s.Cut {
		s.forms.counter = nil
	}
	if !s.shared {
		// Reuse the set: the next pass finds about as many names, and growing it is expensive.
		s.Names = s.seen.Len()
		s.spare = s.seen
		s.spare.Reset()
		s.seen = nil
	}
	if !s.Cut && !s.shared { // a shared scan omits the names that other nodes have found
		s.Began = s.started
	}

	spent := s.lastPasses.charge(timedPass{s.started, s.spent}, keys)
	if s.pages == 1 {
		// One late reply must not hide the new locks of a small keyspace for long. A slow
		// server is slow in the pass before too.
		spent = max(pageFloor, min(spent, s.lastSpent))
	}
	s.lastSpent = s.spent
	s.Every = time.Duration(float64(spent) / s.budget)
	s.nextDue = s.started.Add(s.Every)
	if s.origin.hadOutage {
		s.nextDue = time.Time{} // tracking has missed the locks of that time
	}
}

// publishCounts reports what a pass over so many keys and the last search by forms have left out.
func (s *scanState) publishCounts(keys int64) {
	s.publishSurvey(keys)
	s.Outside = max(0, s.Outside-s.forms.counts.read-s.forms.counts.capped)
	s.MorePossible = max(0, s.filter.omitted) + s.forms.counts.possible
	s.Capped = s.filter.capped + s.forms.counts.capped
	s.LargestGroup = s.forms.counts.largestGroup
	s.SamplesDenied = s.forms.access.denied > 0
	s.Unsampled = s.discover && s.survey.narrowed
}

// abandon makes the next scan start a new pass.
func (s *scanState) abandon() {
	s.stopReaders()
	for _, m := range s.matched {
		*m = matchedPass{pass: pass{pattern: m.pattern}}
	}
	s.running = false
	s.sightings = nil
	s.forms.counter = nil
	s.nextDue = time.Time{}
	if !s.shared {
		s.seen = nil
	}
}

// Found returns the locks that the last request has found, also if it was canceled.
func (s *scanState) Found() []string {
	// Find.Sort may have removed names from the buffer, which leaves empty ones.
	return slices.DeleteFunc(slices.Clone(s.found), func(name string) bool { return name == "" })
}
