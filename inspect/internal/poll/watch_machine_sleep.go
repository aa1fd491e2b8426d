package poll

import (
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// After this machine has slept, its dead connections take seconds to fail. Until then, a lock that was read before the
// sleep would seem to have been held all through it, although it may have been released long ago. A lock therefore
// keeps its verdict until its nodes are read again, or are down.
//
// A sleep is detected by comparing the machine's clocks (see [store.Slept]), and not by the age of a sample. On a slow
// link all samples are old, so a test of their age would freeze every verdict for good.

// shortestSleep is the least jump of the wall clock that counts as a sleep. Smaller jumps may be ordinary clock
// corrections.
const shortestSleep = 5 * time.Second

// readBeforeSleep reports whether dlock's machine has slept since the key was last read on some reachable node that has
// it, and returns the time of that read. It reports false for a key that the last snapshot did not list.
func (in *inspection) readBeforeSleep(k *knownKey, ballots judge.Ballots, now time.Time) (read time.Time, hasSlept bool) {
	// Among very many locks, a sleep is ignored. Each key that keeps its verdict moves to the front of the rotation,
	// and with all keys there, the keys that have really changed would be read late.
	isReadInEachPoll := in.purpose == forWatch && !in.scheduler.exceedsOnePoll()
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
