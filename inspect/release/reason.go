package release

import "slices"

// Reason is why a release leaves a lock out.
type Reason uint8

// The reasons, in the order in which a list counts them.
const (
	Selected        Reason = iota // it is not left out
	MayBeData                     // only a glob suggests that the key is a lock
	Unread                        // its holder could not be read
	OtherHold                     // it differs from Conditions.Hold
	EndsWithSession               // so it has no use for a TTL
	HasTTL
	TTLUnknown
	NotOverdue
	OtherToken   // the age that is known is that of another holder
	Young        // its age at the first read is known, and below the limit
	Recent       // no condition is about its age, but it is as young as a running hold
	AgeUnproven  // it may be old enough, which a [Watch] can prove
	ExpiresFirst // it may be old enough, but expires before a Watch would end
	Unprovable   // it may be old enough, but a Watch cannot prove that
	StatedLonger // see Conditions.SparesStated
	MayBeStated  // a masked statement may allow a longer hold
	Renewed
	OwnerRunning  // its holder was seen running during the watch
	Estimated     // it is overdue only by an estimate of its age
	ReportedLimit // it is overdue only by the hold times that an exporter has seen
	// Expiring covers the watchdogs that one read cannot show: their TTLs are short.
	Expiring
	Ended          // it expired or was released while it was watched for a renewal
	Changed        // it was released or written after it was first read
	ChangedInBatch // it needs a guard, and that has seen a write to one of several keys
	Unguarded      // it needs a guard, and a server does not provide one
	GuardLost      // it needs a guard, whose connection could not be opened or kept open
	NoConnection   // it needs a guard, and the limit on connections leaves none for it
	OverLimit      // it needs a guard, and the list has more than MaxGuardedKeys
	NumReasons     // not a reason
)

// WatchCanSettle reports whether a new [Watch] may yet select a lock that was left out for this reason.
func (r Reason) WatchCanSettle() bool {
	return r == AgeUnproven || r == ChangedInBatch || r == GuardLost || r == NoConnection
}

// Undecided reports whether the reason is a lack of proof, so that the lock may be as dead as those that are released.
func (r Reason) Undecided() bool {
	unproven := []Reason{ExpiresFirst, Unprovable, Estimated, ReportedLimit, Unguarded, OverLimit}
	return r.WatchCanSettle() || slices.Contains(unproven, r)
}

// needsProof reports whether the lock is undecided, and will not free itself before a [Watch] could decide it.
func (r Reason) needsProof() bool { return r.Undecided() && r != ExpiresFirst }
