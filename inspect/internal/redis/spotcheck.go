package redis

import (
	"context"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/keyname"
)

// A spot check finds locks whose names do not say that they are locks. After a pass, it sorts the names into forms
// (names that differ only in IDs) and reads a few keys of each form. If one of them may be a lock and the form is
// small, it reads the form's other keys too.
// Data can have a value like a lock's, but usually has thousands of similar keys. The other keys of a large form are
// therefore read only if a sampled value has a format that only a lock library writes (an unmistakable format).

// spotCheckEvery is the least time between two spot checks of a Watch that sample all forms.
const spotCheckEvery = 5 * time.Second

// spotCheckState is what a scan keeps from one spot check to the next.
type spotCheckState struct {
	isEnabled bool
	// completesAll says that the scan has the glob *, and so is meant to list all keys that may be locks. The spot
	// check then finds the locks that the [keyFilter] has left unread because of its limits.
	completesAll bool
	counter      *formCounter // sorts this pass's names into forms; nil if no spot check will follow the pass
	nextDue      time.Time
	followed     map[uint64]*followedForm
	keys         sampledKeys
	access       keyAccess
	counts       spotCheckCounts // of the last spot check
	// withoutLockHashes has the forms that a [hashSearch] need not try again.
	withoutLockHashes map[uint64]bool
}

// spotCheckCounts has the numbers that a spot check contributes to the scan's progress. They are about keys that it has
// not listed.
type spotCheckCounts struct {
	read         int    // keys that were read although the scan had skipped them
	possible     int    // keys that may be locks but got no row, because there are too many
	capped       int    // keys left unread in large forms in which locks were found
	largestGroup string // a glob, such as order:*, for the largest form that may have locks but is too large to read
}

func (f *spotCheckState) begin(now time.Time) {
	f.counter = nil
	if f.followed == nil {
		f.followed = make(map[uint64]*followedForm)
	}
	if f.isEnabled && (f.searchesEachPass() || !now.Before(f.nextDue)) {
		f.counter = newFormCounter()
	}
}

// awaitsSpotCheck reports whether a pass has ended whose spot check has not run yet.
func (s *scanState) awaitsSpotCheck() bool { return s.forms.counter != nil && !s.running }

// postponesSpotCheck reports whether the spot check waits for the next poll. That is so after the first pass of a Watch
// that a person reads, so that the locks from that pass are shown without waiting for the spot check.
func (srv *server) postponesSpotCheck(s *scanState) bool {
	mayHaveRows := s.Names > 0 || srv.of.serverCount() > 1
	return srv.ForReader && s.isRepeated && s.Passes == 1 && mayHaveRows
}

// spotCheck is the state of one spot check.
type spotCheck struct {
	*server
	scan     *scanState
	forms    []*form
	jobNames map[string]bool // nil until [spotCheck.isJobName] needs them
	// cappedHashes counts the unread keys of the forms in which a [hashSearch] has found locks.
	cappedHashes int
}

// runSpotCheck runs a spot check, and returns the locks and possible locks that it has found in addition to those of
// the last pass. With an error, it returns what it has found until then.
func (srv *server) runSpotCheck(ctx context.Context, c *cost, s *scanState) ([]string, error) {
	state := &s.forms
	search := &spotCheck{server: srv, scan: s, forms: state.counter.sorted()}
	byID := state.counter.forms
	numbered := state.counter.numbered()
	state.counter = nil // cleared before any read, so that the next pass can begin even if this spot check fails
	samplesAll := !srv.Now().Before(state.nextDue)
	if samplesAll {
		state.nextDue = srv.Now().Add(spotCheckEvery)
	}
	srv.of.possible.dropMissing(srv, s.filter.locks) // possible locks that have disappeared no longer count as listed
	state.keys.keepOnly(search.forms, s.filter.locks)

	if err := search.read(ctx, c, search.samples(samplesAll)); err != nil {
		return nil, err
	}
	opened, counted := search.choose()
	var others []string
	for _, f := range opened {
		// If samplesAll is false, this spot check covers only the followed forms. The read above has included all their
		// keys.
		if samplesAll {
			others = append(others, search.unread(f.names)...)
		}
	}
	if err := search.read(ctx, c, others); err != nil {
		return nil, err
	}

	if s.isRepeated {
		search.follow(opened, byID)
	}
	found := search.list(opened)
	var err error
	if samplesAll {
		var hashes []string
		hashes, err = search.findLockHashes(ctx, c, numbered)
		found = append(found, hashes...)
	}
	state.counts = search.count(opened, counted)
	s.Names += len(found)
	s.publishCounts(srv.keyCount())
	return found, err
}

// samples returns the keys that a spot check reads first: the new keys of the followed forms. If ofAll is true, it also
// returns unread keys of every other form, enough to bring each form to samplesPerForm keys that were read.
func (s *spotCheck) samples(ofAll bool) []string {
	var names, followed []string
	for _, f := range s.forms {
		if s.scan.forms.followed[f.id].isSearchedEachPass() && f.isSmall() {
			followed = append(followed, s.unread(f.names)...)
			continue
		}
		if !ofAll {
			continue
		}
		known := countNames(f, s.scan.forms.keys.has)
		missing := max(0, samplesPerForm-known)
		unread := s.unread(f.first(samplesPerForm))
		names = append(names, unread[:min(missing, len(unread))]...)
	}
	return append(names, followed...)
}

// unread returns those names that have not been read yet, and that the scan itself will not read. It returns nil if
// SCAN had a MATCH pattern other than *: the pass has then missed names, so a large form could look small.
func (s *spotCheck) unread(names []string) (unread []string) {
	if s.scan.survey.narrowed {
		return nil
	}
	for _, name := range names {
		if s.isLeftToSearch(name) && s.maySample(name) {
			unread = append(unread, name)
		}
	}
	return unread
}

func (s *spotCheck) isLeftToSearch(name string) bool {
	isKnown := s.scan.forms.keys.has(name) || s.isListed(name) || s.scan.filter.data.Has(name)
	return !isKnown && (s.scan.forms.completesAll || !s.isInScope(s.scan, name))
}

// choose returns the forms that may have locks, in two lists. The caller reads all keys of the forms in opened, where
// the small forms come first. The forms in counted are too large to read, so only their number of keys is reported.
func (s *spotCheck) choose() (opened, counted []*form) {
	var large []*form
	for _, f := range s.forms {
		switch {
		case !slices.ContainsFunc(f.names, s.isListed) && !slices.ContainsFunc(f.names, s.deservesRow):
		case f.isSmall():
			opened = append(opened, f)
		case s.isInScope(s.scan, f.names[0]): // the scan's keyFilter reads and counts these keys
		case slices.ContainsFunc(f.names, s.isUnmistakable):
			large = append(large, f)
		case f.stems > 0 && !slices.ContainsFunc(f.names, s.deservesRow):
			// This large form mixes unrelated names such as order123 and user1, and none of its sampled keys still
			// deserves a row. A lock that is already listed says nothing about the other names, so the form is neither
			// read nor counted.
		default:
			counted = append(counted, f)
		}
	}
	return append(opened, large...), counted
}

func (s *spotCheck) isListed(name string) bool {
	return s.scan.filter.locks.Has(name) || s.of.libraries.IsIsolated(name)
}

func (s *spotCheck) isLock(name string) bool {
	return s.isUnmistakable(name) || s.isSingleRedisPyLock(name)
}

func (s *spotCheck) isUnmistakable(name string) bool {
	return s.scan.forms.keys.get(name).class == sampledLock
}

// isSingleRedisPyLock reports whether a key has redis-py's token under a job's name, such as ledger-close.
// Reset tokens and job handles can have the same value, but they have an ID in their names. That ID may be an email
// address, or a word after a colon as in pwreset:alice.
func (s *spotCheck) isSingleRedisPyLock(name string) bool {
	key := s.scan.forms.keys.get(name)
	if key.class != sampledPossible || key.sample.Reading.Recognised().Library != "redis-py" {
		return false
	}
	libraries := &s.of.libraries
	mayNameUser := strings.Contains(name, "@") || strings.Contains(name, ":") && !libraries.Hints(name)
	return !mayNameUser && key.sample.Identify(libraries, name, 0).Is == dialect.Lock && s.isJobName(name)
}

// deservesRow reports whether a sampled key that has no row should get one. Possible locks get one only if a person
// reads the list, or if the scan is for all keys.
func (s *spotCheck) deservesRow(name string) bool {
	listsPossible := s.ForReader || s.scan.forms.completesAll
	switch s.scan.forms.keys.get(name).class {
	case sampledLock:
		return true
	case sampledPossible:
		return listsPossible || s.isLock(name)
	case sampledToken:
		return listsPossible && s.isJobName(name)
	}
	return false
}

// isJobName reports whether a name may be that of a cron job's lock, by the rule of [server.findIsolated]: it has no
// ID, and few other names resemble it.
func (s *spotCheck) isJobName(name string) bool {
	if !keyname.HasOnlyWords(name) || s.scan.survey.narrowed {
		return false
	}
	if s.jobNames == nil {
		siblings := newSiblingCounter()
		for _, f := range s.forms {
			for _, other := range f.first(maxSingleWords + 1) {
				siblings.add(other, &s.of.libraries)
			}
		}
		s.jobNames = make(map[string]bool)
		for _, rare := range siblings.rareNames() {
			s.jobNames[rare] = true
		}
	}
	return s.jobNames[name]
}

// list adds the locks among the keys of the given forms to the pass, and returns their names. It adds possible locks
// too, up to the limits of [possibleLocks]. The oldest keys go first, since an old lock may be stuck. Possible locks
// beyond the limits wait for a later spot check.
func (s *spotCheck) list(opened []*form) (found []string) {
	type row struct {
		sampledKey
		name  string
		form  *form
		since time.Time
	}
	var rows []row
	possibleRows := make(map[*form]int)
	for _, f := range opened {
		possibleRows[f] = countNames(f, s.of.possible.has)
		usualTTL := s.scan.forms.keys.usualTTL(f)
		for _, name := range f.names {
			if s.deservesRow(name) && !s.isListed(name) && !s.isOnlyCounted(f, name, usualTTL) {
				key := s.scan.forms.keys.get(name)
				rows = append(rows, row{key, name, f, key.storedSince(usualTTL)})
			}
		}
	}
	slices.SortStableFunc(rows, func(a, b row) int { return a.since.Compare(b.since) })

	for _, r := range rows {
		// A possible lock needs room within the limits, unless another node's spot check has already listed it.
		needsRoom := !s.isLock(r.name) && !s.of.possible.has(r.name)
		if needsRoom {
			hasRoom := possibleRows[r.form] < maxPossibleOfFamily
			if !hasRoom || !s.of.possible.admitSampled(s.server, r.name, r.class) {
				continue
			}
			possibleRows[r.form]++
		}
		s.addToPass(r.name, s.scan.forms.keys.take(r.name))
		found = append(found, r.name)
	}
	return found
}

// addToPass records a key from a spot check among the locks of the last pass, so that later passes go on listing it. It
// also removes the key from the counts of keys that were left out.
func (s *spotCheck) addToPass(name string, key sampledKey) {
	filter := &s.scan.filter
	filter.locks.Add(name)
	filter.samples[name] = *key.sample
	if filter.surplus.Has(name) {
		filter.omitted--
	}
	if key.isOutside {
		s.scan.survey.outside--
	}
	if s.scan.forms.completesAll {
		s.of.addedToAll.Store(name, true)
	}
}

func (d *deployment) isAddedToAll(key string) bool {
	if !d.options.SampleForms {
		return false
	}
	_, isAdded := d.addedToAll.Load(key)
	return isAdded
}

func (s *spotCheck) count(opened, counted []*form) spotCheckCounts {
	keys := &s.scan.forms.keys
	counts := spotCheckCounts{read: keys.countReadOutside(), capped: s.cappedHashes}
	isUncounted := func(name string) bool { return s.deservesRow(name) && !s.scan.filter.surplus.Has(name) }
	for _, f := range opened {
		counts.possible += countNames(f, isUncounted)
		// Only a one-time scan reports the unread keys of a large form. A Watch reads them later, since it follows the
		// group of each lock that it finds.
		if !f.isSmall() && !s.scan.isRepeated {
			counts.capped += f.count - countNames(f, s.isListed) - countNames(f, keys.has)
		}
	}
	for _, f := range counted {
		counts.possible += f.count - countNames(f, s.isListed)
	}
	if len(counted) > 0 {
		largest := slices.MaxFunc(counted, func(a, b *form) int { return a.count - b.count })
		group := dialect.GroupOf(largest.names[0])
		// The glob is reported only if it also matches the form's last name. It does not if the IDs look like words, as
		// in cart:alice and cart:bob.
		if dialect.GlobMatches(group, largest.names[len(largest.names)-1]) {
			counts.largestGroup = group
		}
	}
	return counts
}

func countNames(f *form, meets func(name string) bool) (count int) {
	for _, name := range f.names {
		if meets(name) {
			count++
		}
	}
	return count
}
