package redis

import (
	"maps"
	"sync"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A plain SETNX lock has a word such as lock in its name, any value, and no TTL. It blocks its clients forever once its
// holder dies, but a flag such as user:7:lock looks the same. A search therefore lists such keys as possible locks.
// These constants limit how many possible locks are listed: in all, among loosely similar names (a wide group of
// [nameGroups]), and among names that differ only in IDs (a family).
const maxPossible, maxPossibleOfWideGroup, maxPossibleOfFamily = 50, 10, 3

// possibleLocks has the possible locks that are listed. All nodes share it, so that they choose the same keys. It is
// safe for concurrent use.
type possibleLocks struct {
	mu   sync.Mutex
	keys map[string]possibleLock
	// These two sets have the keys that a spot check had listed, and that have since disappeared. A Watch may go on
	// polling such a key, and must still treat it as only a possible lock when it is written again. When dropped has
	// maxDropped keys, it replaces droppedEarlier and starts empty.
	dropped, droppedEarlier map[string]bool
}

// maxDropped bounds possibleLocks.dropped. It exceeds the number of disappeared keys that a Watch keeps polling, so
// that none of those keys is forgotten.
const maxDropped = 1000

type possibleLock struct {
	family, wideGroup uint64
	foundBy           *server
	class             sampledClass // notSampled unless a spot check has listed it
}

func (l possibleLock) isSampled() bool { return l.class != notSampled }

// mayListPossible reports whether a possible lock outside the globs qualifies for a row: a person reads the list, and
// the key is a readable string without a TTL whose name suggests a lock. [possibleLocks.admit] then checks the limits.
func (srv *server) mayListPossible(name string, s *evidence.Sample) bool {
	if !srv.ForReader || s.Presence != evidence.Present || !s.Never || isDenied(s) {
		return false
	}
	return s.Reading.Type() == "string" && srv.of.libraries.Suggests(name)
}

// admit lists a key as a possible lock, unless too many are listed already. It reports whether the key is listed.
func (l *possibleLocks) admit(foundBy *server, one *candidate) bool {
	return l.add(foundBy, one, notSampled)
}

// admitSampled is admit for a key that a spot check has found.
func (l *possibleLocks) admitSampled(foundBy *server, name string, class sampledClass) bool {
	return l.add(foundBy, &candidate{name: name, nameGroups: groupsOf(name)}, class)
}

func (l *possibleLocks) add(foundBy *server, one *candidate, class sampledClass) bool {
	const firstAndLastWord = 1 // an index into nameGroups.wideGroups
	added := possibleLock{one.family, one.wideGroups[firstAndLastWord], foundBy, class}
	l.mu.Lock()
	defer l.mu.Unlock()
	_, isListed := l.keys[one.name]
	if !isListed && !l.hasRoomFor(added) {
		return false
	}
	if l.keys == nil {
		l.keys = make(map[string]possibleLock)
		l.dropped = make(map[string]bool)
	}
	l.keys[one.name] = added
	return true
}

func (l *possibleLocks) hasRoomFor(added possibleLock) bool {
	// maxPossible applies separately to the keys from spot checks and to the keys with a lock word, so that the former
	// cannot displace the latter. ofSearch counts the keys of the same kind as added.
	ofSearch := 0
	ofFamily := 0
	ofWideGroup := 0
	for _, other := range l.keys {
		if other.isSampled() == added.isSampled() {
			ofSearch++
		}
		if other.family == added.family {
			ofFamily++
		}
		if other.wideGroup == added.wideGroup {
			ofWideGroup++
		}
	}
	return ofSearch < maxPossible && ofWideGroup < maxPossibleOfWideGroup && ofFamily < maxPossibleOfFamily
}

// dropMissing removes the possible locks that this node had found, and that are not in found, the keys of the node's
// last pass. It does nothing if found is nil, as it is before the first pass.
func (l *possibleLocks) dropMissing(node *server, found *store.NameSet) {
	if found == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.dropped) >= maxDropped {
		l.droppedEarlier = l.dropped
		l.dropped = make(map[string]bool)
	}
	for key, one := range l.keys {
		if one.foundBy != node || found.Has(key) {
			continue
		}
		delete(l.keys, key)
		if one.isSampled() {
			l.dropped[key] = true
		}
	}
}

// dropSampled removes the possible locks that spot checks have listed. It is called when a scan with the glob * begins.
// That scan finds these keys itself, and must classify them as it does other keys with similar names.
func (l *possibleLocks) dropSampled() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.dropped)
	clear(l.droppedEarlier)
	maps.DeleteFunc(l.keys, func(_ string, one possibleLock) bool { return one.class == sampledPossible })
}

// lists reports whether a key has a row as a possible lock. For a key that a spot check has found, it stays true after
// the key disappears, so that the row remains between a release and the next acquisition, as a lock's row does.
func (l *possibleLocks) lists(key string) bool { return l.has(key) || l.isSampled(key) }

// isSampled reports whether a spot check has listed a key, now or recently. It implements [dialect.Libraries.Sampled].
func (l *possibleLocks) isSampled(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.dropped[key] || l.droppedEarlier[key] || l.keys[key].isSampled()
}

func (l *possibleLocks) has(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, isListed := l.keys[key]
	return isListed
}
