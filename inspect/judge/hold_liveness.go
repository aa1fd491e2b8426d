package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/holds"
)

// This file says whether a lock blocks waiters, and whether its holder still renews it. It uses only the
// fields of a Lock, so that recordings give the same results and no memory per lock is needed.

// LongWait is the wait time that exceeds normal queueing for a busy lock.
const LongWait = holds.LongWait

// Blocking reports whether the lock is stuck and has known waiters. If a store other than Redis reports a
// serious problem with the holder, the lock need not be old.
func (l *Lock) Blocking() bool {
	return l.Waiters.Value > 0 && l.blocksAnyWaiter() && !l.isFoundLeader()
}

// blocksAnyWaiter reports whether a known waiter would make the lock [Lock.Blocking].
func (l *Lock) blocksAnyWaiter() bool {
	if l.State != Held || !l.Sure() {
		return false
	}
	// The standbys of a leader wait for its named lock in MySQL for as long as it lives.
	mayBeLeader := l.isElection() || l.Habits.Store == dialect.MySQL && l.Kind == dialect.Advisory
	isTooOld := l.Has(Stuck) && (!mayBeLeader || l.Stated != nil)
	return isTooOld || l.hasStoreFault()
}

// WaitingSince is when the longest wait for the lock began, by that waiter's clock. It is zero if there are
// no waiters, or if the library does not record the time.
func (l *Lock) WaitingSince() (since time.Time) {
	for i := range l.WaiterList {
		if at := l.WaiterList[i].Since; !at.IsZero() && (since.IsZero() || at.Before(since)) {
			since = at
		}
	}
	return since
}

// LongAwaited reports whether a client is known to have waited for [LongWait].
func (l *Lock) LongAwaited(now time.Time) bool {
	return l.Waiters.Value > 0 && l.Demand().LongWait(now) && !l.isElection()
}

// Sign is the holder's liveness, judged by its renewals. A live holder is not necessarily making progress.
type Sign uint8

// The signs. SignRenewed means alive, SignStopped and SignUnrenewed mean not renewing, and the others say
// why neither is known.
const (
	SignNone      Sign = iota // watched too briefly
	SignNoHolder              // no owner is known to have a quorum
	SignSeveral               // a renewal could be from any of several holders
	SignEndless               // a lock with no TTL needs no renewal
	SignRenewed               // renewed within two periods and a second
	SignTaken                 // acquired within that time, so no renewal is due yet
	SignStopped               // renewed earlier, but not within that time
	SignUnrenewed             // stuck, and known to have gone without a renewal for too long
)

// Alive reports whether the holder appears to be running. That is not proof, since any client can reset a
// TTL. A recent acquisition does not count: the holder may have died right after it.
func (s Sign) Alive() bool { return s == SignRenewed }

// Silent reports whether the holder is not renewing although a renewal is overdue.
func (s Sign) Silent() bool { return s == SignStopped || s == SignUnrenewed }

// Sign classifies the holder's liveness. Pass the time of the Snapshot: at a later time, a renewal that was
// merely not seen yet would count as missing.
func (l *Lock) Sign(now time.Time) Sign {
	switch {
	case l.State != Held:
		return SignNoHolder
	case l.Expiry.Never:
		return SignEndless
	case len(l.Holders()) > 1:
		return SignSeveral
	case l.Renewals > 0 && l.LastRenewal.IsZero(): // a saved document that does not say when
		return SignNone
	}
	firstPeriod := cmp.Or(min(l.longestTTL(now)/3, holds.UsualPeriod), holds.UsualPeriod)
	switch renewal := l.renewals(now).Liveness(now).Renewal; {
	case renewal == holds.RenewalOnTime:
		return SignRenewed
	case renewal == holds.RenewalStopped && !l.LastRenewal.IsZero():
		return SignStopped
	case renewal != holds.RenewalUnknown && l.Has(Stuck):
		return SignUnrenewed
	case l.startSeen() && now.Sub(l.HeldSince) <= holds.MissedAfter(firstPeriod):
		return SignTaken
	}
	return SignNone
}

// Silent is [Sign.Silent] with a fast path for most locks, which are young or were renewed within their period.
func (l *Lock) Silent(now time.Time) bool {
	if l.LastRenewal.IsZero() {
		return l.Has(Stuck) && l.Sign(now).Silent()
	}
	return now.Sub(l.LastRenewal) > l.RenewalPeriod && l.Sign(now).Silent()
}

// RenewsLate reports whether the lock's library may renew just before the expiry, as node-redlock does in
// the last half second. A low TTL then says nothing about the holder.
func (l *Lock) RenewsLate() bool {
	const late = "node-redlock"
	return l.Library == late || slices.Contains(l.Candidates, late)
}

// The filter words for [Lock.Blocking] and [Sign.Silent].
const (
	WordBlocking = "blocking"
	WordSilent   = "silent"
)

// WordProblem is the filter word for [Status.Problem].
const WordProblem = "problem"

// Is reports whether the lock matches a filter word: a state, a flag, [WordBlocking], [WordSilent],
// [WordProblem] or a status. A status matches whether it is confirmed or not; for BLOCKING that word is
// "blocking?". A [Lock.Hot] lock is not split, partial or unknown, and a muted one is not stuck or silent.
// Nor is one stuck that is [Lock.OnlyFound] and [Lock.Renewing].
// "overdue" matches [Lock.Overdue], whatever the status.
func (l *Lock) Is(word string, now time.Time) bool {
	switch word {
	case WordBlocking:
		return l.Blocking() || l.Status() == Status{Name: StatusBlocking}
	case WordSilent:
		return l.Silent(now) && !l.Muted && !l.isSavedLoan()
	case string(Stuck):
		return l.Has(Stuck) && !l.Muted && !l.isFoundLeader() && !l.isSavedLoan()
	case string(StatusLongHeld):
		return l.Status().Name == StatusLongHeld && !l.isSavedLoan()
	case WordProblem:
		return l.Status().Problem()
	case "blocking?":
		return l.blocks() || l.Status().Name == StatusBlocking
	case string(StatusOverdue):
		return (l.Overdue() || l.stalled()) && !l.Muted
	case "two-holders", "two-holders?", "lost", "lost?", "deadlock", "deadlock?", "convoy", "leak", "leaked", "chained":
		return string(l.Status().Name) == strings.TrimSuffix(word, "?")
	case string(Split), string(Partial), string(Unknown):
		return string(l.State) == word && !l.Hot()
	}
	return string(l.State) == word || l.Has(Flag(word))
}
