package poll

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// After this machine has slept, its dead connections take seconds to fail. Meanwhile the sleep would count as the age of
// holds that may have ended long ago. A lock therefore keeps its verdict until its nodes are read again, or are down.
//
// A sleep is detected by the clocks, and not by the age of a sample. On a slow link all samples are old, so no
// verdict would ever change.

// shortestSleep is above the usual corrections of a clock, which look like a sleep.
const shortestSleep = 5 * time.Second

// readBeforeSleep reports whether the machine has slept since a vote for a listed lock was read, and when that read
// was.
func (in *inspection) readBeforeSleep(k *knownKey, ballots judge.Ballots, now time.Time) (read time.Time, hasSlept bool) {
	// A key that keeps its verdict is read first. Too many of those would delay the reads of real changes.
	isReadInEachPoll := in.purpose == forWatch && len(in.known) <= maxKeysEachPoll
	if !isReadInEachPoll || k.lock == nil {
		return time.Time{}, false
	}
	for _, b := range ballots {
		isVote := b.Answers && b.Sampled && b.Sample.Presence == evidence.Present
		if isVote && in.inspector.slept(b.Sample.Sent(), now) > shortestSleep {
			return b.Sample.Sent(), true
		}
	}
	return time.Time{}, false
}
