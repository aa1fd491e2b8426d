package evidence

import (
	"math"
	"slices"
	"time"

	"dlock/inspect/dialect"
)

// Companion is an auxiliary key of a lock, such as its wait queue or fencing counter. Of is the lock's key,
// and is empty for a node's marker, which belongs to no lock. Key and Of are raw bytes.
type Companion struct {
	Key  string
	Of   string
	Role dialect.Role
	Type string // as TYPE returns it, "" if unknown
}

// Sighting is a scanned key whose name matches that of a [Companion].
type Sighting struct {
	Companion
	Place dialect.Place
}

// Sight derives from a key's name which lock it may be an auxiliary key of.
func Sight(of dialect.Libraries, key string) (Sighting, bool) {
	at, ok := of.Place(key)
	return Sighting{Companion{Key: key, Of: at.Lock, Role: at.Role}, at}, ok
}

// Beside is the data from a lock's auxiliary keys on one node: fencing token, acquisition time and waiters.
// It is a compact [dialect.Extra], since there may be one per lock and node. nil means no data.
type Beside struct {
	fence, granted int64 // granted in microseconds since 1970
	waiting        int32
	fenceKnown, grantedKnown, waitingKnown,
	processes bool
	waiters *[]dialect.Waiter
}

// BesideOf converts x to its compact form.
func BesideOf(x dialect.Extra) *Beside {
	t := &Beside{
		fence:        x.Fence,
		fenceKnown:   x.FenceKnown,
		waiting:      int32(min(max(x.Waiting, 0), math.MaxInt32)),
		waitingKnown: x.WaitingKnown,
		processes:    x.WaitingProcesses,
	}
	if !x.Granted.IsZero() {
		t.granted = x.Granted.UnixMicro()
		t.grantedKnown = true
	}
	if len(x.Waiters) > 0 {
		t.waiters = &x.Waiters
	}
	switch *t {
	case Beside{}:
		return nil
	case *noWaiters:
		return noWaiters
	}
	return t
}

// noWaiters is shared by all locks that only have an empty queue, which is the most common case.
var noWaiters = &Beside{waitingKnown: true}

// GrantedAt is when the quorum was granted, by the node's clock, or zero if unknown.
func (t *Beside) GrantedAt() time.Time {
	if t == nil || !t.grantedKnown {
		return time.Time{}
	}
	return time.UnixMicro(t.granted)
}

// equal reports whether two sets of companions gave the same information.
func (t *Beside) equal(o *Beside) bool {
	if t == o {
		return true
	}
	if t == nil || o == nil {
		return false
	}

	a, b := *t, *o
	a.waiters, b.waiters = nil, nil
	if a != b {
		return false
	}
	if t.waiters == nil || o.waiters == nil {
		return t.waiters == o.waiters
	}
	return t.waiters == o.waiters || slices.Equal(*t.waiters, *o.waiters)
}

// Extra is the inverse of [BesideOf].
func (t *Beside) Extra() dialect.Extra {
	if t == nil {
		return dialect.Extra{}
	}
	x := dialect.Extra{
		Fence: t.fence, FenceKnown: t.fenceKnown,
		Granted: t.GrantedAt(), Waiting: int(t.waiting), WaitingKnown: t.waitingKnown, WaitingProcesses: t.processes,
	}
	if t.waiters != nil {
		x.Waiters = *t.waiters
	}
	return x
}
