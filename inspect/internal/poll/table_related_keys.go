package poll

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

const (
	// maxOrphans is the most orphaned companions that the table tracks.
	maxOrphans = 1000
	// maxCompanions is the most companions that the table stores, for all locks together.
	maxCompanions = 100_000
)

// relatedKeys tracks the keys that are listed under a lock and not on their own: companions, such as a queue, and
// the parts of a lock with several keys.
type relatedKeys struct {
	companions map[string][]companionSeen // by lock
	count      int
	parts      map[string][]string      // by lock, the names of its other keys, sorted
	partOf     map[string]string        // by part, its lock
	orphans    map[string]*judge.Orphan // companions whose lock was not known when they were found
	cutoff     time.Time                // companions last seen before this have been removed
}

type companionSeen struct {
	evidence.Companion
	at time.Time
}

func newRelatedKeys() relatedKeys {
	return relatedKeys{
		companions: make(map[string][]companionSeen), parts: make(map[string][]string),
		partOf: make(map[string]string), orphans: make(map[string]*judge.Orphan),
	}
}

// hides reports whether a key is known to be a part or an orphaned companion.
func (f *relatedKeys) hides(key string) bool {
	_, part := f.partOf[key]
	return part || f.orphans[key] != nil
}

// addRelated stores the companions and parts that a node has reported. The caller holds t.mu.
func (t *table) addRelated(sights []evidence.Sighting, now time.Time) {
	f := &t.related
	for _, one := range sights {
		switch one.Role {
		case dialect.RolePart:
			t.addPart(one.Of, one.Key)
			continue
		case dialect.RoleMarker:
			continue
		}
		if f.storeCompanion(one.Companion, now) {
			t.mark(t.known[one.Of])
		}
		_, listed := t.known[one.Key]
		isNewQueue := !listed && one.Role.Waits()
		if isNewQueue && len(f.orphans) < maxOrphans && !t.known[one.Of].there() {
			f.orphans[one.Key] = &judge.Orphan{Sighting: one, Since: now}
			t.mark(t.enter(one.Key))
		}
	}
}

// storeCompanion stores a companion, and reports whether it is new or has changed its type.
func (f *relatedKeys) storeCompanion(one evidence.Companion, now time.Time) bool {
	list := f.companions[one.Of]
	at := slices.IndexFunc(list, func(c companionSeen) bool { return c.Key == one.Key })
	switch {
	case at >= 0:
		list[at].at = now
		if one.Type != "" && one.Type != list[at].Type {
			list[at].Type = one.Type
			return true
		}
	case f.count < maxCompanions:
		f.companions[one.Of] = append(list, companionSeen{one, now})
		f.count++
		return true
	}
	return false
}

// addPart makes a key one of those that make up a lock.
func (t *table) addPart(lock, key string) {
	f := &t.related
	if _, ok := f.partOf[key]; ok || key == lock || len(t.known) >= t.maxKeys {
		return
	}
	f.partOf[key] = lock
	f.parts[lock] = append(f.parts[lock], key)
	slices.SortFunc(f.parts[lock], byNumber)
	for _, one := range []string{lock, key} {
		k := t.enter(one)
		k.over = false // a lock with parts may be held even if its main key is absent
		t.mark(k)
	}
}

// keysForGet returns the keys that a Get must read. A Get has no scan that would find related keys, so it adds them by
// name: the parts of each given lock, and the lock of each given key that is named like a companion.
func (t *table) keysForGet(live *inspection, keys []string) []string {
	asked := slices.Clone(keys)
	if t.layout.Libraries == nil {
		return asked
	}
	for _, key := range keys {
		others := dialect.Parts(key)
		if live != nil {
			live.mu.Lock()
			others = append(others, live.related.parts[key]...)
			live.mu.Unlock()
		}
		for _, other := range others {
			if !slices.Contains(asked, other) {
				t.addPart(key, other)
				asked = append(asked, other)
			}
		}
		if len(others) > 0 {
			continue
		}
		if one, ok := evidence.Sight(*t.layout.Libraries, key); ok {
			t.related.orphans[key] = &judge.Orphan{Sighting: one, Asked: true}
			if one.Of != "" && !slices.Contains(asked, one.Of) {
				asked = append(asked, one.Of)
			}
		}
	}
	return asked
}

// dropMissingCompanions removes the companions that no node's last full scan has found.
func (t *table) dropMissingCompanions() {
	f := &t.related
	var cutoff time.Time
	for _, m := range t.members {
		if !m.answers() {
			continue
		}
		if m.scanned.Began.IsZero() {
			return
		}
		if cutoff.IsZero() || m.scanned.Began.Before(cutoff) {
			cutoff = m.scanned.Began
		}
	}
	if !cutoff.After(f.cutoff) {
		return
	}
	f.cutoff = cutoff
	for lock, list := range f.companions {
		kept := slices.DeleteFunc(list, func(c companionSeen) bool { return c.at.Before(cutoff) })
		if len(kept) < len(list) {
			t.mark(t.known[lock])
		}
		f.count -= len(list) - len(kept)
		if len(kept) == 0 {
			delete(f.companions, lock)
		} else {
			f.companions[lock] = kept
		}
	}
}

func (f *relatedKeys) companionsOf(lock string) []evidence.Companion {
	list := f.companions[lock]
	if len(list) == 0 {
		return nil
	}
	out := make([]evidence.Companion, len(list))
	for n, c := range list {
		out[n] = c.Companion
	}
	slices.SortFunc(out, func(a, b evidence.Companion) int { return strings.Compare(a.Key, b.Key) })
	return out
}

// partsAhead is how many part numbers beyond a lock's last known part findParts tries in one request. Trying only the
// next number would stop at the first part that happens to be free.
const partsAhead = 8

// findParts searches for further parts of the given locks. A library spreads such a lock over a default number of keys,
// but clients can configure more, and a Get has no scan that would find the extra keys. A release needs them all: it
// would not free the lock if it left most parts in place.
func (in *inspection) findParts(ctx context.Context, locks []string) {
	for ctx.Err() == nil {
		ahead := make(map[string][]string)
		for _, lock := range locks {
			if known := len(in.related.parts[lock]); known > 0 {
				ahead[lock] = dialect.PartsUpTo(lock, known+partsAhead)
				for _, part := range ahead[lock] {
					in.enter(part)
				}
			}
		}
		if len(ahead) == 0 {
			return
		}
		in.startPoll(ctx, func(_ *member, j *job) { j.facts = false })
		in.awaitReplies(ctx)
		locks = nil
		for lock, parts := range ahead {
			if in.keepParts(lock, parts) {
				locks = append(locks, lock)
			}
		}
	}
}

// keepParts registers parts as keys of lock, up to the last part that exists on some node. It reports whether the lock
// has gained a part.
func (t *table) keepParts(lock string, parts []string) bool {
	for len(parts) > 0 && !t.known[parts[len(parts)-1]].present() {
		parts = parts[:len(parts)-1]
	}
	before := len(t.related.parts[lock])
	for _, part := range parts {
		t.addPart(lock, part)
	}
	return len(t.related.parts[lock]) > before
}

// present reports whether a node has the key. A denied read does not count, or the search for parts would
// never end.
func (k *knownKey) present() bool {
	return k != nil && slices.ContainsFunc(k.samples, func(s evidence.Sample) bool {
		return s.Asked != nil && s.Presence == evidence.Present
	})
}

// byNumber orders the parts of a lock, whose names differ in a number alone.
func byNumber(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }
