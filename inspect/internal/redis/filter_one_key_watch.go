package redis

import (
	"strings"
	"sync"

	"dlock/inspect/dialect"
)

// A Watch for one key needs other locks only to learn what is usual. Polling all of them would cost memory, and fill
// a trace with dlock's own reads. A trace adds the locks that clients wait for, and tracking those that they write.

const (
	// A pass keeps maxRelated locks that have the subject's name, and as many of its family.
	maxRelated = 300
	// It keeps the first othersFree of the rest, and then othersOfFamily of each family, up to maxOthers in all.
	othersFree, othersOfFamily, maxOthers = 200, 20, 500
)

// otherLocks bounds the locks that each pass finds beside [Options.Subject]. SCAN keeps its order, so the next pass
// picks much the same ones. A nil value keeps all locks.
type otherLocks struct {
	subject   string
	family    uint64
	exempt    []string // globs
	libraries *dialect.Libraries

	mu sync.Mutex
	// Of this pass.
	kept          map[string]bool
	byFamily      map[uint64]int
	named, others int
	// Of all passes: the families of which a name was left out. That may be any family once a total was reached.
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

// belongsToSubject reports whether a key may be the lock that the subject names, or a companion of that.
func (o *otherLocks) belongsToSubject(key string) bool {
	if o.hasName(key) {
		return true
	}
	place, isCompanion := o.libraries.Place(key)
	return isCompanion && o.hasName(place.Lock)
}

// hasName is false for a longer ID: order:41 does not have the name order:4.
func (o *otherLocks) hasName(key string) bool {
	at := strings.LastIndex(key, o.subject)
	end := at + len(o.subject)
	return at >= 0 && (end == len(key) || key[end] < '0' || key[end] > '9')
}

// mayHaveSkipped reports whether a key may have existed although no pass has found it.
func (o *otherLocks) mayHaveSkipped(name string) bool {
	if o == nil || name == o.subject {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	family := groupsOf(name).family
	return o.cut[family] || o.isAnyCut && family != o.family
}
