package judge

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// Status is a lock's most important condition. Screens, tables and filters take their label, order and
// colour from it. It is derived from the fields of a [Lock] alone.
type Status struct {
	Name StatusName
	// Unconfirmed says that the evidence also has a harmless explanation.
	Unconfirmed bool
}

// String is the status as dlock ls prints it, such as "two-holders?".
func (s Status) String() string {
	if s.Unconfirmed {
		return string(s.Name) + "?"
	}
	return string(s.Name)
}

// StatusName says what is wrong with a lock, whatever the cause.
type StatusName string

// The names of statuses. docs/reference/statuses.md explains them.
const (
	StatusSplit      StatusName = "split"
	StatusBlocking   StatusName = "blocking"
	StatusTwoHolders StatusName = "two-holders"
	StatusLost       StatusName = "lost"
	StatusNoExpiry   StatusName = "no-expiry"
	StatusPartial    StatusName = "partial"
	StatusUnknown    StatusName = "unknown"
	StatusDegraded   StatusName = "degraded"
	StatusStray      StatusName = "stray"
	StatusExpiring   StatusName = "expiring"
	StatusLongHeld   StatusName = "long-held"
	StatusHot        StatusName = "hot"
	StatusHeld       StatusName = "held"
	StatusPerhaps    StatusName = "perhaps"
	StatusData       StatusName = "data"
	StatusNoLock     StatusName = "no-lock"
	StatusExpired    StatusName = "expired"
	StatusReleased   StatusName = "released"
	StatusDeadlock   StatusName = "deadlock"
	StatusConvoy     StatusName = "convoy"
	StatusLeak       StatusName = "leak"
	StatusOverdue    StatusName = "overdue"
	StatusChained    StatusName = "chained"
	StatusLeaked     StatusName = "leaked"
)

// presence is a bit set of the coarse states that decide which statuses a lock can have.
type presence uint8

const (
	isHeld      presence = 1 << iota
	isPartial            // on a minority of nodes
	isUndecided          // split or unknown
	isInHandoff          // a hot lock, read between two holds
	isUncertain          // a key that may be data
	isGone

	// A problem that belongs to the lock, and not to one hold, lasts while it is free.
	isBetweenHolds = isInHandoff | isGone
)

func (l *Lock) presence() presence {
	switch {
	case l.State != Held && l.Hot() && l.IsCertain():
		return isInHandoff
	case l.State == Expired:
		return isGone
	case !l.IsCertain():
		return isUncertain
	case l.State == Held:
		return isHeld
	case l.State == Partial:
		return isPartial
	}
	return isUndecided
}

type statusRule struct {
	Status
	problem bool
	of      presence
	when    func(*Lock) bool // nil for always
}

// ofCopies is the row of a verdict on copies, which has its rules in status_copies.go.
func ofCopies(v CopyVerdict) statusRule {
	r := statusRule{Status: v.Status(), problem: v != CopiesStray}
	if v == CopiesPartial {
		r.when = func(l *Lock) bool { return !l.isRemainsOfLoss() }
	}
	return r
}

// statusRules has one row for each status, the worst first. The first row that applies wins.
var statusRules = []statusRule{
	ofCopies(CopiesSplit),
	{Status{StatusTwoHolders, false}, true, isHeld | isPartial | isBetweenHolds, (*Lock).overlapTraced},
	{Status{StatusDeadlock, true}, true, isHeld, unlessMuted(evidence.FindingDeadlock)},
	{Status{StatusBlocking, false}, true, isHeld, (*Lock).certainlyBlocking},
	{Status{StatusLost, false}, true, isHeld | isPartial | isGone, (*Lock).lostInRestart},
	// For a lock with no TTL, this status says more than the next: clients may wait forever.
	{Status{StatusBlocking, true}, true, isHeld | isPartial, (*Lock).likelyBlocking},
	{Status{StatusConvoy, false}, true, isHeld | isBetweenHolds, unlessMuted(evidence.FindingConvoy)},
	{Status{StatusLeak, false}, true, isHeld, unlessMuted(evidence.FindingLeak)},
	{Status{StatusNoExpiry, false}, true, isHeld | isPartial, (*Lock).mayStayForever},
	{Status{StatusOverdue, false}, true, isHeld, (*Lock).overdueAlone},
	{Status{StatusOverdue, true}, true, isHeld, func(l *Lock) bool { return l.stalled() && l.hasOwnAlarm() }},
	{Status{StatusTwoHolders, true}, true, isHeld | isPartial | isUndecided | isBetweenHolds, (*Lock).mayHaveTwoHolders},
	// A loss comes before what failed nodes do to the copies. A free lock that was also retaken has the status above.
	{Status{StatusLost, true}, true, isPartial | isGone, (*Lock).mayBeLost},
	ofCopies(CopiesPartial),
	ofCopies(CopiesUnknown),
	ofCopies(CopiesDegraded),
	{Status{StatusChained, false}, false, isHeld, unlessMuted(evidence.FindingChained)},
	{Status{StatusLeaked, false}, false, isHeld, unlessMuted(evidence.FindingLeaked)},
	// Every hold of a hot lock is short, so that its expiry says nothing.
	{Status{StatusExpiring, false}, false, isHeld, func(l *Lock) bool { return l.Has(Expiring) && !l.Hot() }},
	{Status{StatusLongHeld, false}, false, isHeld, (*Lock).longHeld},
	{Status{StatusHot, false}, false, isHeld | isInHandoff, (*Lock).Hot},
	{Status{StatusHeld, false}, false, isHeld, nil},
	ofCopies(CopiesStray),
	{Status{StatusPerhaps, false}, false, isUncertain | isGone, (*Lock).possibleLock},
	{Status{StatusData, false}, false, isUncertain, nil},
	{Status{StatusNoLock, false}, false, isGone, func(l *Lock) bool { return l.Companion != nil }},
	{Status{StatusExpired, false}, false, isGone, (*Lock).endedByExpiry},
	{Status{StatusReleased, false}, false, isGone, nil},
}

// decision is all that follows for the status from a lock's fields. The ranks are indexes of statusRules.
type decision struct {
	rank, holdRank uint8
	copies         CopyVerdict
}

// Settle decides the statuses of new locks, whose fields are final, so that their readers do not.
func Settle(locks []*Lock) {
	for _, l := range locks {
		if l.settled != l { // other goroutines may be reading a lock of an earlier snapshot
			l.decision = l.decide()
			l.settled = l
		}
	}
}

func (l *Lock) decide() decision {
	if l.settled == l {
		return l.decision
	}
	p := l.presence()
	d := decision{copies: l.copyVerdict(p)}
	d.rank = l.worstRank(p, d.copies)
	d.holdRank = d.rank
	if statusRules[d.rank].Name == StatusDegraded {
		onHealthyNodes := CopiesSufficient
		if p == isPartial { // only a stale copy is stored, between two holds
			onHealthyNodes = CopiesStray
		}
		d.holdRank = l.worstRank(p, onHealthyNodes)
	}
	return d
}

// Status returns the worst status that applies to the lock, whether it is about its hold or its copies. It is final:
// tables, checks, JSON, metrics and logs all have this one.
func (l *Lock) Status() Status { return statusRules[l.decide().rank].Status }

// HoldStatus is the status that the lock would have on healthy nodes. Without a quorum there is no hold to judge,
// and it equals [Lock.Status].
func (l *Lock) HoldStatus() Status { return statusRules[l.decide().holdRank].Status }

func (l *Lock) worstRank(p presence, copies CopyVerdict) uint8 {
	ofCopies := copies.Status()
	reported := l.ReportedProblem()
	for i := range statusRules {
		r := &statusRules[i]
		mayApply := r.Status == ofCopies || r.of&p != 0
		isReported := reported != nil && r.Status == reported.Status
		if isReported || mayApply && (r.when == nil || r.when(l)) {
			return uint8(i)
		}
	}
	return uint8(StatusUnknown.Rank())
}

// StatusNamed is the inverse of [Status.String]. It is for stored statuses, and for legends that explain one.
func StatusNamed[S ~string](word S) Status {
	name, isUnconfirmed := strings.CutSuffix(string(word), "?")
	return Status{StatusName(name), isUnconfirmed}
}

// Statuses lists the statuses that a lock can have, the worst first.
func Statuses() []Status {
	all := make([]Status, len(statusRules))
	for i := range statusRules {
		all[i] = statusRules[i].Status
	}
	return all
}

// Rank is the index in [Statuses], or -1. It may differ between releases.
func (s Status) Rank() int {
	return slices.IndexFunc(statusRules, func(r statusRule) bool { return r.Status == s })
}

// Rank is that of the worst status with this name.
func (n StatusName) Rank() int {
	return slices.IndexFunc(statusRules, func(r statusRule) bool { return r.Name == n })
}

// Problem reports whether a lock with this status needs an operator's attention.
func (s Status) Problem() bool {
	rank := s.Rank()
	return rank >= 0 && statusRules[rank].problem
}

// possibleLock reports whether the key may be a lock, and still exists or has ended early.
func (l *Lock) possibleLock() bool {
	if l.Has(Data) || l.IsCertain() {
		return false
	}
	return l.State != Expired || l.endedEarly()
}

func (l *Lock) endedByExpiry() bool {
	kind, _ := l.LastEnd()
	return kind == Ended
}

// overlapTraced reports whether MONITOR samples have proven that two holds overlapped. Other
// overruns have a lower severity.
func (l *Lock) overlapTraced() bool {
	return l.hasFindingAt(High, evidence.FindingOverrun)
}

// hasOwnAlarm is false for a muted lock, and if another lock or a greater danger has the alarm.
func (l *Lock) hasOwnAlarm() bool { return !l.Muted && !l.chained() && !l.retakenAfterCertainLoss() }

// stalled reports whether the watchdog of the lock's library has stopped, long before the lock expires.
func (l *Lock) stalled() bool { return l.hasFindingAt(High, evidence.FindingRenewalStopped) }

// mayStayForever reports whether the lock has no TTL and is not known to be young, in which case the finding is low.
func (l *Lock) mayStayForever() bool {
	if !l.Has(NoExpiry) || l.hasFindingAt(Low, evidence.FindingNoExpiry) {
		return false
	}
	return !l.retakenAfterCertainLoss() && !l.isRemainsOfLoss()
}

// isRemainsOfLoss reports whether a minority still stores a hold that the others were seen to lose. The loss comes
// before its symptoms, so that all locks that one restart has lost have one status.
func (l *Lock) isRemainsOfLoss() bool {
	return l.State == Partial && !l.Muted && l.hasFinding(evidence.FindingLost)
}

func (l *Lock) mayBeLost() bool {
	if l.State == Partial {
		return l.isRemainsOfLoss()
	}
	return l.IsCertain() && l.endedEarly() && !l.Muted
}

func (l *Lock) hasFindingAt(s Severity, id string) bool {
	return slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == id && f.Severity == s })
}

// overdueAlone reports whether the lock is overdue, and no other lock has the alarm for it.
func (l *Lock) overdueAlone() bool {
	return l.Overdue() && l.hasOwnAlarm() && !l.hasFinding(evidence.FindingLeaked)
}

func unlessMuted(finding string) func(*Lock) bool {
	return func(l *Lock) bool { return l.hasFinding(finding) && !l.Muted }
}

// mayHaveTwoHolders applies to an unknown lock only if all nodes were read, as with a different token on each node.
func (l *Lock) mayHaveTwoHolders() bool {
	if l.State == Unknown && !l.Hot() {
		return l.retakenAfterCertainLoss() && len(l.Untold()) == 0
	}
	return l.Retaken() && !l.Muted || l.retakenAfterCertainLoss()
}

func (l *Lock) retakenAfterCertainLoss() bool { return l.hasConfirmedFinding(evidence.FindingRetaken) }

// longHeld excludes an old lock that is known to have no waiters: a leader's lock is held for hours.
func (l *Lock) longHeld() bool {
	standby := l.Waiters.Value > 0 && l.Renewing()
	mayHaveWaiters := !l.Waiters.Known || standby
	return l.Has(Stuck) && !l.Hot() && mayHaveWaiters
}

func (l *Lock) hasConfirmedFinding(id string) bool {
	return slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == id && f.Confirmed() })
}

func (l *Lock) lostInRestart() bool {
	if l.hasConfirmedFinding(evidence.FindingLost) {
		return true
	}
	_, end := l.LastEnd()
	return end != nil && end.certainlyLost() && l.IsCertain()
}

// endedEarly reports whether a lock that is gone was lost in a restart or possibly evicted.
// Older recordings have only the event, and saved documents only the finding.
func (l *Lock) endedEarly() bool {
	_, end := l.LastEnd()
	hasLossEvent := end != nil && (end.Forgotten() || end.PossiblyEvicted())
	return l.hasFinding(evidence.FindingLost) || hasLossEvent
}

// LastEnd says how a lock in the state [Expired] ended: [Released], [Ended], or [Operator] for a
// force-release. The event is nil if the history has none. In other states the kind is "".
func (l *Lock) LastEnd() (EventKind, *Event) {
	if l.State != Expired {
		return "", nil
	}
	var end *Event
	for i := len(l.History) - 1; i >= 0; i-- {
		e := &l.History[i]
		if e.Kind == Taken || e.Kind == HandedOver {
			break // earlier events are about another hold
		}
		if e.Forced() && e.mayHaveCaused(end) {
			return Operator, e
		}
		if end == nil && (e.Kind == Released || e.Kind == Ended) {
			end = e
		}
	}
	if end != nil {
		return end.Kind, end
	}

	kind := Ended
	var at time.Time
	for _, c := range l.Copies {
		if (c.Change == Released || c.Change == Ended) && c.ChangedAt.After(at) {
			kind = c.Change
			at = c.ChangedAt
		}
	}
	return kind, nil
}

// mayHaveCaused reports whether a force-release can be the cause of a later end, which is nil if none was seen.
func (e *Event) mayHaveCaused(end *Event) bool {
	return end == nil || end.EndsSplit() || end.Token == e.Token
}
