package release

import (
	"maps"
	"time"

	"dlock/inspect/timeorder"
)

// A read shows that one of the owner's holds has ended or begun, but not who did that. It counts as a sign of the owner,
// unless the trace shows that it was another operator's release or undo.

// traceDelay is how long after a read the trace may pass on the commands from before it.
const traceDelay = 2500 * time.Millisecond

// keyChange is what was done to a lock of the owner.
type keyChange struct {
	kind changeKind
	key  string // "" for anyHoldEnded
}

type changeKind uint8

const (
	holdEnded    changeKind = iota
	anyHoldEnded            // a guard has seen a write to one of several keys
	holdBegan
)

// recordChange takes a change that a read or a guard has shown at a time.
func (a *ownerActivity) recordChange(c keyChange, at time.Time) {
	_, isRecorded := a.unexplained[c]
	switch {
	case a.trace == nil:
		a.isRunning = true
	case isRecorded, a.trace.wasByOperator(c):
	case a.unexplained == nil:
		a.unexplained = map[keyChange]time.Time{c: at}
	default:
		a.unexplained[c] = at
	}
}

func (a *ownerActivity) dropExplained() {
	maps.DeleteFunc(a.unexplained, func(c keyChange, _ time.Time) bool { return a.trace.wasByOperator(c) })
}

// settleChanges takes the changes that the trace has had time to explain for the owner's.
func (a *ownerActivity) settleChanges(now time.Time) {
	a.dropExplained()
	due := a.explanationDue()
	if !due.IsZero() && !now.Before(due) {
		a.isRunning = true
	}
}

// explanationDue is until when the trace may explain the first change, or zero if there is none.
func (a *ownerActivity) explanationDue() (due time.Time) {
	for _, at := range a.unexplained {
		due = timeorder.EarlierKnown(due, at.Add(traceDelay))
	}
	return due
}

func (t *OwnerTrace) wasByOperator(c keyChange) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byOperator[c]
}
