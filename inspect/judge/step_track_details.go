package judge

import (
	"time"

	"dlock/inspect/evidence"
)

// details is the part of a lock's state that a [Track] stores only if it differs from the usual case: one
// holder, whose token is the key's value and who was not seen renewing.
type details struct {
	gone             bool
	split            bool  // the last known state was Split
	ttlsDiffer       bool  // at the last step
	doubtReported    bool  // an event has reported that the holder may have lost its quorum
	reset            bool  // the tracked holder's age was reset, see [openTrack.resetAge]
	beganInGap       bool  // a gap in the polls hides the start of its hold
	isYoungConstant  bool  // that hold has neither a random value nor a TTL, and is too young to be a problem
	reportedRenewal  bool  // the first renewal of the tracked holder is that of a [Report]
	wasExtended      bool  // a read has shown one of its renewals before its TTL could expire
	wasAwaited       bool  // the key is a possible lock, and a trace has seen clients wait for the tracked holder
	ttlDifferSamples uint8 // consecutive samples in which the TTLs differed, up to minTTLDifferSamples

	seenBeforeGaps time.Duration // how long the tracked value was seen before gaps restarted its age

	goneAt    evidence.Moment
	bareSince evidence.Moment // the first poll, if a reachable node left the tracked holder a bare quorum; survives resetAge
	voteLoss  *voteLoss       // nil if there is none, or once it has an event
	contended *contention     // nil for none
	turnover  *turnover       // nil unless its tokens have changed quickly
	quorums   *quorumHistory  // nil unless it is a Redlock that has changed hands, or has a token without a quorum
	minority  *minorityTokens // nil unless it is a Redlock that may store a token without a quorum

	holder    holder // the last known holder
	lastOwner string // the last tracked holder's token, to show when no node is reachable

	// The remaining fields are about the holder whose age and renewals are tracked.
	tracked       holder
	lastRenewal   evidence.Moment
	beforeRenewal evidence.Moment // the last read without that renewal; zero if this run has not seen one
	round         evidence.Moment // when the current or last renewal began
	renewalTimer  renewalTimer
	rewrittenAt   evidence.Moment // see [Case.limitProof]
	hungAt        evidence.Moment // see [Lock.HungAt]
}

// openTrack is a Track with its details unpacked. close writes changes back.
type openTrack struct {
	*Track
	details
	expiry evidence.Expiry // of the holder's quorum, as last seen; a Track stores it without padding
}

func (tr *Track) usualDetails() details {
	if tr.lastRead == nil {
		return details{}
	}
	h := holder{held: true, token: tr.lastRead.OnlyToken()}
	return details{holder: h, lastOwner: h.token, tracked: h, round: tr.firstSeen()}
}

func (tr *Track) open() openTrack {
	expiry := evidence.Expiry{At: tr.expiresAt, Never: tr.withoutTTL}
	if tr.unusual != nil {
		return openTrack{tr, *tr.unusual, expiry}
	}
	return openTrack{tr, tr.usualDetails(), expiry}
}

func (tr *openTrack) close() {
	tr.expiresAt = tr.expiry.At
	tr.withoutTTL = tr.expiry.Never
	switch {
	case tr.details == tr.usualDetails():
		tr.unusual = nil
	case tr.unusual == nil:
		tr.unusual = new(tr.details)
	default:
		*tr.unusual = tr.details
	}
}
