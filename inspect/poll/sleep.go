package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// After this machine has slept, its dead connections take seconds to fail. Meanwhile the sleep would count as the age of
// holds that may have ended long ago. A lock therefore keeps its verdict until its nodes are read again, or are down.
//
// The mere age of a sample cannot show a sleep: on a slow link all are old, and no verdict would ever change.

// shortestSleep is above the usual corrections of a clock, which look like a sleep.
const shortestSleep = 5 * time.Second

// awaitsReadAfterSleep reports whether a listed lock has a vote that was read before a sleep.
func (in *inspection) awaitsReadAfterSleep(k *knownKey, ballots judge.Ballots, now time.Time) bool {
	// A key that keeps its verdict is read first. Too many of those would delay the reads of real changes.
	isReadInEachPoll := in.purpose == forWatch && len(in.known) <= maxKeysEachPoll
	if !isReadInEachPoll || k.lock == nil {
		return false
	}
	return slices.ContainsFunc(ballots, func(b *judge.Ballot) bool {
		isVote := b.Answers && b.Sampled && b.Sample.Presence == evidence.Present
		return isVote && in.inspector.slept(b.Sample.Sent(), now) > shortestSleep
	})
}
