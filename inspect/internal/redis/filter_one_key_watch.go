package redis

import (
	"strings"
	"sync"

	"dlock/inspect/dialect"
)

// A Watch for one key (its subject, Options.Subject) needs other locks only to learn what is usual for similar locks.
// Polling all of them would cost memory, and fill a trace with dlock's own reads, so a scan keeps only some of them.
// Despite this limit, the Watch also gets the locks that a trace shows clients waiting for, and the locks that tracking
// reports as written.

const (
	// A pass keeps up to maxRelated locks whose names contain the subject, and up to maxRelated locks of the subject's
	// family (order:18, for the subject order:17).
	maxRelated = 300
	// Of the remaining locks, a pass keeps the first othersFree, then othersOfFamily of each family, and maxOthers in
	// all.
	othersFree, othersOfFamily, maxOthers = 200, 20, 500
)

// otherLocks limits how many locks other than [Options.Subject] each pass keeps. SCAN returns names in a stable order,
// so each pass keeps about the same locks. A nil *otherLocks keeps all locks.
type otherLocks struct {
	subject   string
	family    uint64
	exempt    []string // globs of the keys that are always kept, whatever the limits
	libraries *dialect.Libraries

	mu sync.Mutex
	// These fields are reset for each pass.
	kept          map[string]bool
	byFamily      map[uint64]int
	named, others int
	// cut has the families of which any pass has left out a name. isAnyCut says that a pass has reached maxOthers, so
	// that names of any family may be missing.
	cut      map[uint64]bool
	isAnyCut bool
}

func newOtherLocks(o *Options, libraries *dialect.Libraries) *otherLocks {
	if o.Subject == "" {
		return nil
	}
	return &otherLocks{
		subject:   o.Subject,
		family:    groupsOf(o.Subject).family,
		exempt:    o.Leaders,
		libraries: libraries,
		kept:      make(map[string]bool),
		byFamily:  make(map[uint64]int),
		cut:       make(map[uint64]bool),
	}
}

func (o *otherLocks) beginPass() {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.kept)
	clear(o.byFamily)
	o.named = 0
	o.others = 0
}

// hasRoom reports whether [otherLocks.admit] would keep a name.
func (o *otherLocks) hasRoom(name string) bool { return o == nil || o.check(name, false) }

// admit reports whether a lock is kept, and counts it if so.
func (o *otherLocks) admit(name string) bool { return o == nil || o.check(name, true) }

func (o *otherLocks) check(name string, counts bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.kept[name] || name == o.subject || dialect.MatchesAny(o.exempt, name) {
		return true
	}
	family := groupsOf(name).family
	isNamed := o.named < maxRelated && o.belongsToSubject(name)
	isSibling := family == o.family
	switch {
	case isNamed:
	case isSibling && o.byFamily[family] < maxRelated:
	case !isSibling && o.others >= maxOthers:
		o.isAnyCut = true
		return false
	case isSibling, o.others >= othersFree && o.byFamily[family] >= othersOfFamily:
		o.cut[family] = true
		return false
	}
	if !counts {
		return true
	}

	o.kept[name] = true
	o.byFamily[family]++
	if isNamed {
		o.named++
	} else if !isSibling {
		o.others++
	}
	return true
}

// belongsToSubject reports whether a key may be the lock that the subject names, or one of that lock's auxiliary keys.
func (o *otherLocks) belongsToSubject(key string) bool {
	if o.hasName(key) {
		return true
	}
	place, isCompanion := o.libraries.Place(key)
	return isCompanion && o.hasName(place.Lock)
}

// hasName reports whether a key contains the subject. A longer ID does not count: order:41 does not contain order:4.
func (o *otherLocks) hasName(key string) bool {
	at := strings.LastIndex(key, o.subject)
	end := at + len(o.subject)
	return at >= 0 && (end == len(key) || key[end] < '0' || key[end] > '9')
}

// mayHaveSkipped reports whether these limits may have made a pass leave out a name. If so, the key may have existed
// although no pass has listed it.
func (o *otherLocks) mayHaveSkipped(name string) bool {
	if o == nil || name == o.subject {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	family := groupsOf(name).family
	return o.cut[family] || o.isAnyCut && family != o.family
}
