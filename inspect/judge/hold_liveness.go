package judge

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/internal/holds"
)

// This file says whether a lock's holder still renews it. It uses only the fields of a Lock,
// so that recordings give the same results and no memory per lock is needed.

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
