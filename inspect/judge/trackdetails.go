package judge

import "dlock/inspect/evidence"

// details is the part of a lock's history that a [Track] stores only if it is not the usual:
// one holder whose token is the value of the key, and who was not seen to renew it.
type details struct {
	gone  bool
	split bool  // it was split when that was last known for sure
	far   bool  // its copies ended far apart, as last seen
	doubt bool  // that the holder may not hold it any more was told
	apart uint8 // samples in a row with ends far apart, up to apartLeast

	goneAt    evidence.Moment
	lack      *lack       // of the holder's votes; nil for none, and once it was told
	contended *contention // nil for none; see [details.contention]
	turnover  *turnover   // nil unless its tokens have changed quickly

	holder    holder // who held it when that was last known for sure
	lastOwner string // the token that was first last time, to show when nobody answers

	// What follows is about the token that has most votes.
	subject     holder
	granted     evidence.Moment // when the quorum was granted, from fence companions
	lastRenewal evidence.Moment
	round       evidence.Moment // when the renewal under way began, or the last one
	rhythm      rhythm
}

// openTrack is a Track with its details at hand. Changes to the details last once it is closed.
type openTrack struct {
	*Track
	details
}

func (tr *Track) usualDetails() details {
	if tr.lastRead == nil {
		return details{}
	}
	h := holder{held: true, token: tr.lastRead.OnlyToken()}
	return details{holder: h, lastOwner: h.token, subject: h, round: tr.firstSeen}
}

func (tr *Track) open() openTrack {
	if tr.unusual != nil {
		return openTrack{tr, *tr.unusual}
	}
	return openTrack{tr, tr.usualDetails()}
}

func (tr *openTrack) close() {
	switch {
	case tr.details == tr.usualDetails():
		tr.unusual = nil
	case tr.unusual == nil:
		tr.unusual = new(tr.details)
	default:
		*tr.unusual = tr.details
	}
}
