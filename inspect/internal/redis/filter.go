package redis

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// A miss is a key that the filter reads and that turns out to be application data rather than a lock. These constants
// limit the misses and other reads of one pass.
const (
	// The first missesFree misses are allowed whatever their names. After that, a key is read only if its family (names
	// that differ only in IDs) has had fewer than missesOfFamily misses, so that a million sessions cannot use up the
	// reads needed to find a rare lock.
	missesFree, missesOfFamily = 3000, 8
	// maxMisses is the limit for all names of one [rank].
	maxMisses = 10_000
	// An "idle read" reads a key whose name does not suggest a lock, and whose TTL is long or missing. A pass makes the
	// first idleReadsFree such reads whatever the names, then up to idleReadsOfFamily for each family, and at most
	// maxIdleReads in all.
	idleReadsFree, idleReadsOfFamily, maxIdleReads = 500, 2, 2000
	// hitCredit is how many more misses a family is allowed for each lock found in it.
	hitCredit = 8
	// maxGroupReads bounds the reads of one group of keys that match no glob. The filter applies it only to a one-time
	// list that a person reads (Options.ForReader), which shows only a few keys of a group anyway.
	maxGroupReads = 1000
	// dataAge is how long a key that was data is not read again.
	dataAge = time.Minute
)

// keyFilter separates locks from data among the keys whose names do not decide that, with a bounded number of reads.
// Package dialect classifies each key that is read.
type keyFilter struct {
	locks, before *store.NameSet // the locks of this pass, and those of the last pass
	// data has the keys that were read since the time dataSince and are not locks. They are not read again until begin
	// replaces the set, after dataAge.
	data        *store.NameSet
	dataSince   time.Time
	earlierData *store.NameSet // the previous value of the field data, or nil
	skipped     *store.NameSet // keys that were left out because of their TTL, without a read
	forbidden   *store.NameSet // keys that are named like locks, but denied by the ACL
	// Of the keys in the field data, surplus has the possible locks that got no row, because too many possible locks
	// are listed already.
	surplus *store.NameSet
	// readAsFollowed has the keys that were read while their group was followed, and proved not to be locks even by the
	// more lenient rule for such groups. They are not read again for that reason.
	readAsFollowed *store.NameSet
	// samples has the samples of the locks that the filter has just found. The filter's read may have reset a key's
	// idle time, so attachSamples hands this sample, which has the original idle time, to the poll's own read.
	samples map[string]evidence.Sample

	// These fields are reset for each pass.
	// misses counts the keys that were read and proved to be data, for each set of similar names in [nameGroups].
	misses    map[uint64]int
	missed    [ranks]int
	idleReads int
	// idle breaks idleReads down by the names' family, and by their first word.
	idle map[uint64]int
	// unread counts the names that were not read, because the pass had reached a limit such as missesOfFamily or
	// maxIdleReads.
	unread  int
	denied  int            // how many keys of this pass the ACL denies; the field forbidden has their names
	omitted int            // how many possible locks of this pass got no row; the field surplus has their names
	reads   map[string]int // the reads by group; nil unless maxGroupReads applies
	// capped counts the names that were skipped because their group had reached maxGroupReads, or because a Watch for
	// one key already had enough other locks.
	capped int
}

// begin resets the counts for a new pass.
func (s *keyFilter) begin(now time.Time) {
	if s.data == nil || now.Sub(s.dataSince) > dataAge {
		s.earlierData = s.data
		s.data = store.NewNameSet()
		s.dataSince = now
		s.skipped = store.NewNameSet()
		s.forbidden = store.NewNameSet()
		s.surplus = store.NewNameSet()
		s.readAsFollowed = store.NewNameSet()
	}
	*s = keyFilter{
		before:         s.locks,
		data:           s.data,
		dataSince:      s.dataSince,
		earlierData:    s.earlierData,
		skipped:        s.skipped,
		forbidden:      s.forbidden,
		surplus:        s.surplus,
		readAsFollowed: s.readAsFollowed,

		locks:   store.NewNameSet(),
		samples: make(map[string]evidence.Sample),
		misses:  make(map[uint64]int),
		idle:    make(map[uint64]int),
	}
}

// rank is how strongly a name suggests a lock. Each rank has its own limits, so that sessions that
// match a library's pattern cannot crowd out a name with "lock" in it.
type rank uint8

const (
	unhinted rank = iota
	hinted
	calledLock
	ranks
)

// candidate is a name that is being filtered.
type candidate struct {
	nameGroups
	name string
	rank rank
	// firstOfFamily says that this is the first name of its family to be read after the pass has used up its missesFree
	// unrestricted misses. familiesPerWideGroup limits families rather than keys, so only such a name counts towards
	// it.
	firstOfFamily bool
	followed      bool // its group is followed
	// passedOver says that earlier passes would have left the key out. It may thus have existed for long, and must not
	// be presumed to be newly acquired.
	passedOver bool
}

// admit reports whether a key may be read, given how many keys with similar names were read and proved to be data
// (misses). If so, it counts the key as a miss in advance. filterByValue undoes the count if the key is a lock.
func (s *keyFilter) admit(one *candidate, of *dialect.Libraries) bool {
	bounded := s.missed[unhinted]+s.missed[hinted]+s.missed[calledLock] >= missesFree
	misses := s.misses[one.family]
	if bounded && misses >= missesOfFamily {
		return false
	}

	if of.Hints(one.name) || of.IsUsed(one.name) || one.followed {
		one.rank = hinted
		if dialect.SaysLock(one.name) {
			one.rank = calledLock
		}
	}
	if s.missed[one.rank] >= maxMisses {
		return false
	}

	one.firstOfFamily = bounded && misses == 0
	if one.firstOfFamily {
		for n, wideGroup := range one.wideGroups {
			if s.misses[mix(wideGroup, uint64(one.rank))] >= familiesPerWideGroup[n] {
				return false
			}
		}
	}
	s.count(one, 1)
	return true
}

// admitInGroup reports whether maxGroupReads allows reading a key that [keyFilter.admit] has accepted.
func (s *keyFilter) admitInGroup(one *candidate) bool {
	if s.reads == nil {
		return true
	}
	group := dialect.GroupOf(one.name)
	if s.reads[group] >= maxGroupReads {
		s.count(one, -1) // undoes the miss that admit has counted in advance, since the key will not be read
		s.capped++
		return false
	}
	s.reads[group]++
	return true
}

func (s *keyFilter) count(one *candidate, misses int) {
	s.misses[one.family] += misses
	s.missed[one.rank] += misses
	if one.firstOfFamily {
		for _, wideGroup := range one.wideGroups {
			s.misses[mix(wideGroup, uint64(one.rank))] += misses
		}
	}
}

// filterKeys returns the names that are locks or possible locks.
func (srv *server) filterKeys(ctx context.Context, c *cost, scan *scanState, names []string) (locks []string, err error) {
	s := &scan.filter
	waiting := make([]candidate, 0, len(names))
	for _, name := range names {
		switch {
		case s.locks.Has(name), s.wasListed(name):
			scan.others.admit(name)
			s.locks.Add(name)
			locks = append(locks, name)
		case scan.discover && srv.of.libraries.IsFollowed(name) && s.mayReadAsFollowed(name):
			passedOver := s.wasLeftOut(name) || s.skipped.Has(name) || !srv.discovers(name)
			waiting = append(waiting, candidate{
				name:       name,
				nameGroups: groupsOf(name),
				followed:   true,
				passedOver: passedOver,
			})
		case s.skipped.Has(name):
			// Skipped keys are counted anew in each pass, as SCAN returns them, so that a deleted key drops out of the
			// count.
			s.unread++
		case s.forbidden.Has(name):
			s.denied++
		case !s.data.Has(name), srv.of.withoutTTL.takeDue(name, &srv.of.libraries):
			isSampled := scan.discover && !srv.isInScope(scan, name)
			passedOver := isSampled || s.wasLeftOut(name)
			waiting = append(waiting, candidate{name: name, nameGroups: groupsOf(name), passedOver: passedOver})
		case s.surplus.Has(name):
			s.omitted++
		}
	}

	// Each lock that is found allows more reads in its family (hitCredit). So the names that had to wait are tried
	// again, until a round finds no new lock.
	for found := -1; found < len(locks); {
		found = len(locks)
		var admitted []candidate
		rest := waiting[:0]
		for _, one := range waiting {
			switch {
			case !scan.others.hasRoom(one.name):
				s.capped++
			case !s.admit(&one, &srv.of.libraries):
				rest = append(rest, one)
			case s.admitInGroup(&one):
				admitted = append(admitted, one)
			}
		}
		waiting = rest
		if len(admitted) == 0 {
			break
		}
		if admitted, err = srv.filterByTTL(ctx, c, s, admitted); err != nil {
			return nil, err
		}
		if locks, err = srv.filterByValue(ctx, c, scan, admitted, locks); err != nil {
			return nil, err
		}
	}
	s.unread += len(waiting)
	return locks, nil
}

func (s *keyFilter) wasListed(name string) bool { return s.before != nil && s.before.Has(name) }

// wasLeftOut reports whether a recent pass has taken a key for application data, and so has not listed it. Such a key
// may have existed for long, and is not new just because it is listed for the first time.
func (s *keyFilter) wasLeftOut(name string) bool {
	return s.data.Has(name) || s.earlierData != nil && s.earlierData.Has(name)
}

func (s *keyFilter) mayReadAsFollowed(name string) bool {
	return !s.readAsFollowed.Has(name) && !s.forbidden.Has(name)
}

// admitIdle is called for a key whose name does not suggest a lock, and whose TTL is long or missing. It reports
// whether the limits on such reads (see maxIdleReads) allow reading the key, and counts the read if so.
func (s *keyFilter) admitIdle(one *candidate) bool {
	const firstWord = 2 // an index into nameGroups.wideGroups
	wideGroup := one.wideGroups[firstWord]
	crowded := s.idle[one.family] >= idleReadsOfFamily || s.idle[wideGroup] >= familiesPerWideGroup[firstWord]
	if s.idleReads >= maxIdleReads || s.idleReads >= idleReadsFree && crowded {
		return false
	}
	s.idleReads++
	s.idle[one.family]++
	s.idle[wideGroup]++
	return true
}

// filterByTTL sends PTTL, which does not reset the idle time, for the candidates whose names do not suggest a lock. It
// drops such a key if PTTL fails, or if the TTL is long or missing and admitIdle allows no further read.
func (srv *server) filterByTTL(ctx context.Context, c *cost, s *keyFilter, candidates []candidate) ([]candidate, error) {
	b := srv.batch()
	ttls := make([]*redis.Cmd, len(candidates))
	for n, one := range candidates {
		if one.rank == unhinted {
			ttls[n] = b.ask(ctx, "pttl", one.name)
		}
	}
	if _, _, err := srv.send(ctx, c, b); err != nil {
		return nil, err
	}

	worth := candidates[:0]
	for n, one := range candidates {
		if one.rank == unhinted {
			ms, err := ttls[n].Int64()
			idle := ms == -1 || clampTTL(ms) > dialect.LeaseMost
			// MOVED or ASK is not a failure here, since the later read of the value follows the redirect.
			_, migrating := node.Redirected(err)
			failed := err != nil && !migrating
			if failed || idle && !s.admitIdle(&one) {
				// The skipped key is counted as unread, since it could still be a lock, such as a lock without a TTL.
				s.unread++
				s.skipped.Add(one.name)
				continue
			}
		}
		worth = append(worth, one)
	}
	return worth, nil
}

// filterByValue reads keys, and appends those that are not data to locks.
func (srv *server) filterByValue(
	ctx context.Context, c *cost, scan *scanState, candidates []candidate, locks []string,
) ([]string, error) {
	s := &scan.filter
	about := make([]store.Question, len(candidates))
	for n, one := range candidates {
		about[n].Key = one.name
	}
	srv.presumeAbsent(about, store.Request{Passed: scan.Began, PassedAll: scan.Unread == 0}, nil)
	for n, one := range candidates {
		if one.passedOver {
			about[n] = store.Question{Key: one.name}
		}
	}
	scan.forms.keys.attachSamples(about)
	if err := srv.sample(ctx, c, about, sampleOptions{quiet: true}); err != nil {
		return nil, err
	}

	for n, one := range candidates {
		sample := about[n].Sample
		is := sample.Identify(&srv.of.libraries, one.name, 0)
		isData := is.Is == dialect.Data && is.Why != dialect.Sought
		isUnproven := is.Is != dialect.Lock && scan.discover
		unwanted := isData || isUnproven && !dialect.MatchesAny(scan.patterns, one.name)
		mayBeRedlock := unwanted && srv.of.topology == evidence.Redlock && sample.MayBeRedlock(&srv.of.libraries, one.name)
		mayBeLock := is.Is == dialect.Perhaps || mayBeRedlock
		if one.followed && !isDenied(&sample) && mayBeLock {
			unwanted = false
		}
		if unwanted && is.Is == dialect.Perhaps && srv.mayListPossible(one.name, &sample) {
			unwanted = !srv.of.possible.admit(srv, &one)
			if unwanted && !mayBeRedlock {
				s.surplus.Add(one.name)
				s.omitted++
			}
		}

		switch {
		case sample.Presence == evidence.Absent:
			// The key has disappeared since SCAN returned it, as a released lock would. So it is no miss for its
			// family.
			s.misses[one.family]--
		case unwanted && srv.hidesFromUser(&sample) && srv.of.libraries.Suggests(one.name):
			s.forbidden.Add(one.name)
			s.denied++
		case unwanted:
			s.data.Add(one.name)
			if one.followed {
				s.readAsFollowed.Add(one.name)
			}
			if is.Is == dialect.Perhaps && sample.Never {
				srv.of.withoutTTL.add(one.name)
			}
			// The key is passed on although this node alone does not show it to be a lock: if another Redlock node has
			// the same value, it is a lock.
			if mayBeRedlock && scan.others.admit(one.name) {
				s.samples[one.name] = sample
				locks = append(locks, one.name)
			} else {
				srv.keepSample(scan, one.name, sample)
				srv.keepFirstRead(scan, one.name, sample)
			}
		case !scan.others.admit(one.name):
			s.count(&one, -1)
			s.capped++
		default:
			s.count(&one, -1)
			s.misses[one.family] -= hitCredit
			s.locks.Add(one.name)
			s.samples[one.name] = sample
			locks = append(locks, one.name)
		}
	}
	return locks, nil
}

// hidesFromUser reports whether the ACL denies a key. With Options.ForReader it is also true for a collection that
// could not be read because the server rejects a command for its type, such as HGETALL.
func (srv *server) hidesFromUser(s *evidence.Sample) bool {
	isUnread := s.Presence == evidence.Present && s.Reading != nil && s.Content() == evidence.Unread
	if isDenied(s) || !isUnread || !srv.ForReader {
		return isDenied(s)
	}
	how, isCollection := collections[s.Reading.Type()]
	return isCollection && (!srv.allowed(how.size) || !srv.allowed(how.whole) || !srv.allowed(how.page))
}

// isDenied reports whether the ACL keeps the user from a key or its value.
func isDenied(s *evidence.Sample) bool {
	redirected := s.Reading != nil && s.Reading.Elsewhere
	return s.Barred || s.Presence == evidence.Forbidden && !redirected
}

// attachSamples hands over the samples that the filter has taken: each becomes the previous sample (Before) in its
// key's question. The filter then forgets them.
func (s *keyFilter) attachSamples(about []store.Question) {
	if len(s.samples) == 0 {
		return
	}
	for n := range about {
		if sample, ok := s.samples[about[n].Key]; ok {
			about[n].Before = sample
			about[n].Known = true
		}
	}
	clear(s.samples)
}
