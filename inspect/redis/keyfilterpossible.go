package redis

import (
	"maps"
	"sync"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// A plain SETNX lock has a lock word, any value and no TTL, so it blocks its clients forever once its holder dies.
// A flag such as user:7:lock looks the same. A search therefore lists such keys, but only a few of those with similar names.
const maxPossible, maxPossibleOfWideGroup, maxPossibleOfFamily = 50, 10, 3

// possibleLocks has those that are listed. All nodes share it, so that they choose the same. It is safe for concurrent use.
type possibleLocks struct {
	mu   sync.Mutex
	keys map[string]possibleLock
}

type possibleLock struct {
	family, wideGroup uint64
	foundBy           *probe
}

// mayListPossible reports whether a possible lock outside the globs is listed if the bounds allow it.
func (p *probe) mayListPossible(name string, s *evidence.Sample) bool {
	if !p.ForReader || s.Presence != evidence.Present || !s.Never || isDenied(s) {
		return false
	}
	return s.Reading.Type() == "string" && p.of.libraries.Suggests(name)
}

// admit adds a key if the bounds allow it.
func (l *possibleLocks) admit(foundBy *probe, one *candidate) bool {
	const firstAndLastWord = 1 // of nameGroups.wideGroups
	added := possibleLock{one.family, one.wideGroups[firstAndLastWord], foundBy}
	l.mu.Lock()
	defer l.mu.Unlock()
	_, isListed := l.keys[one.name]
	if !isListed && !l.hasRoomFor(added) {
		return false
	}
	if l.keys == nil {
		l.keys = make(map[string]possibleLock)
	}
	l.keys[one.name] = added
	return true
}

func (l *possibleLocks) hasRoomFor(added possibleLock) bool {
	ofFamily := 0
	ofWideGroup := 0
	for _, other := range l.keys {
		if other.family == added.family {
			ofFamily++
		}
		if other.wideGroup == added.wideGroup {
			ofWideGroup++
		}
	}
	return len(l.keys) < maxPossible && ofWideGroup < maxPossibleOfWideGroup && ofFamily < maxPossibleOfFamily
}

// dropMissing removes a node's keys that its last pass has not found again. found is nil before the first pass.
func (l *possibleLocks) dropMissing(node *probe, found *store.NameSet) {
	if found == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.keys, func(key string, one possibleLock) bool { return one.foundBy == node && !found.Has(key) })
}

func (l *possibleLocks) has(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, isListed := l.keys[key]
	return isListed
}
