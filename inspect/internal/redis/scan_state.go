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

	pass    // the main pass
	reader  pageReader
	matched []*matchedPass
	// wantsOnlyLocks says that this poll, during the first pass, wants only the names that match the globs or contain
	// "lock". The scan of all names may then pause. It is the result of [Options.OnlyLockNames].
	wantsOnlyLocks bool
	// leavesMatches says that more than giveUp names match the patterns. This search then skips the matching names,
	// which the caller reads with a Stream, and goes on only to find locks with other names.
	leavesMatches bool

	pacer    *pacer
	origin   cursorOrigin
	restarts int // how often a pass began again, after a restart or failover
	passSchedule

	passNames
	coverage coverage // the key prefixes and the time span for which tracking has reported every write, as of the last poll
}

// scanScope is what a scan is to find.
type scanScope struct {
	exact       []string // full key names, which are read in each pass without a scan
	patterns    []string
	covering    string // one MATCH pattern that covers all globs in patterns
	discover    bool   // also find locks outside the globs, among the keys whose names suggest a lock
	giveUp      int    // if above 0, the number of names beyond which the scan may leave the locks to a Stream
	isRepeated  bool   // the scan belongs to a Watch, and each poll limits its time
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
	seen        *store.NameSet      // the locks that this pass has found; in a Stream, those that any node has found
	spare       *store.NameSet      // the emptied set of the last pass, for reuse
	shared      bool                // the scan belongs to a Stream, in which the scans of all nodes share the field seen
	found       []string            // a reused buffer for the result of scan
	sightings   []evidence.Sighting // possible companions that have not been checked yet
	undelivered undelivered
	filter      keyFilter
	others      *otherLocks // in a Watch for one key, limits how many other locks are kept; otherwise nil
	survey      survey
	cacheSample cacheSample
	forms       spotCheckState
	siblings    *siblingCounter // nil unless this pass searches for isolated keys
	// named has names without an ID that are read as possible cron job locks if other keys under the same prefix turn
	// out to be locks. It is filled in when the first pass ends.
	named      namedSiblings
	firstNames *scannedNames // nil except at the start of a Watch that discovers locks
}

// newScan prepares a scan for the globs. A glob without wildcards is a key's name, so that key is read directly, which
// needs no pass over a large keyspace. If the name is that of a companion, SCAN is still used to see whether it exists.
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

// scanFor returns the scan that an earlier poll has begun (f.Last.Cursor), or a new scan if there is none.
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
	// A Watch begins a new scan when its globs change. The earlier scan's readers must stop, or the two scans would use
	// twice the share of the server's time.
	if earlier := srv.pacer.Swap(s.pacer); earlier != nil {
		earlier.replaced.Store(true)
	}
	return s
}

// While tracking finds the new locks, a Watch without a screen waits trackedScanFactor times as long between passes.
const trackedScanFactor = 10

// due reports whether this poll is to scan: a pass is running, or it is time for the next pass. background says that no
// user is waiting for the result. Passes are then further apart, as long as tracking finds the new locks.
func (s *scanState) due(now time.Time, background bool) bool {
	next := s.nextDue
	if background && !next.IsZero() && s.isOnlyACheck() {
		next = next.Add((trackedScanFactor - 1) * s.Every)
	}
	return s.running || !now.Before(next)
}

// isOnlyACheck reports whether the next pass cannot find a new lock. That is so if tracking has reported each write to
// a key that matches the patterns, without a gap since the last pass began.
func (s *scanState) isOnlyACheck() bool {
	isGapless := s.Untracked == "" && !s.Tracked.IsZero() && !s.Tracked.After(s.Began)
	return isGapless && namesAll(s.patterns)
}

// namesAll reports whether every glob says where locks are, as lock:* does, so that a matching key is read as soon as
// tracking reports a write. It is false if a glob begins and ends with *, such as * or *lock*.
func namesAll(globs []string) bool {
	return !slices.ContainsFunc(globs, func(glob string) bool { return !dialect.Names(glob) })
}

// givesUp reports whether the search ends because it has found more names than Find.GiveUp, so that the caller starts
// over with a Stream. A search that has already read some locks goes on instead: its reads may have reset their idle
// times, and the Stream would then show wrong ages.
func (s *scanState) givesUp(found []string) bool {
	return !s.discover && s.exceeds(found) && len(s.filter.samples) == 0
}

func (s *scanState) exceeds(found []string) bool { return s.giveUp > 0 && len(found) > s.giveUp }

// leaveMatches drops the unread names that match the patterns, after too many were found. A Stream will find those. The
// search goes on for locks with other names, which a Stream does not find.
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

// begin starts a main pass. isolated makes the first pass of a scan that discovers locks also look for isolated keys,
// such as the locks of cron jobs.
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

// finish ends a main pass, and schedules the next. keys is the size of the database.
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
		// The emptied name set is kept for the next pass, which finds about as many names. Growing a new set is
		// expensive.
		s.Names = s.seen.Len()
		s.spare = s.seen
		s.spare.Reset()
		s.seen = nil
	}
	// s.Began says that this pass has listed every lock that existed throughout it. That is not so if the pass was cut
	// short by a limit, or if it belongs to a Stream and so omits the names that other nodes have found.
	if !s.Cut && !s.shared {
		s.Began = s.started
	}

	spent := s.lastPasses.charge(timedPass{s.started, s.spent}, keys)
	if s.pages == 1 {
		// A pass of one page is a single measurement, and one late reply must not delay the next pass for long. So the
		// pause is computed from the faster of the last two passes. A server that is really slow is slow in both.
		spent = max(pageFloor, min(spent, s.lastSpent))
	}
	s.lastSpent = s.spent
	s.Every = time.Duration(float64(spent) / s.budget)
	s.nextDue = s.started.Add(s.Every)
	if s.origin.hadOutage {
		// Tracking has missed the writes during the outage, so the next pass is due at once to find those keys.
		s.nextDue = time.Time{}
	}
}

// publishCounts stores in the progress how many keys the last pass and the last spot check have left out. keys is the
// size of the database.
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
	// Find.Sort may have removed names from s.found in place, which leaves empty strings at its end.
	return slices.DeleteFunc(slices.Clone(s.found), func(name string) bool { return name == "" })
}
