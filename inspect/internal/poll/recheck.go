package poll

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/judge"
	"dlock/inspect/store"
)

const (
	// recheckPause is longer than the holds of a hot lock. The reads of confirm follow
	// each other within a round trip, and so often fall into the same hold.
	recheckPause = 100 * time.Millisecond
	// recheckRounds bounds the reads of a lock that no token holds at any of them.
	recheckRounds = 3
	// streamRechecks bounds the pauses of a Stream, which may have thousands of pages.
	streamRechecks = 30
)

// recheck reads keys on which the nodes newly disagree once more after a pause, so that
// package judge can tell tokens that persist from a lock that changes hands.
func (in *inspection) recheck(ctx context.Context, before map[*knownKey]doubt, began time.Time, plain bool) {
	for round := range recheckRounds {
		hasPausedOften := in.purpose == forStream && in.rechecks >= streamRechecks
		if hasPausedOften || !in.hasTimeToConfirm(began) {
			return
		}
		keys := in.unconfirmed(before, round > 0)
		if len(keys) == 0 || store.Sleep(ctx, recheckPause) != nil {
			return
		}
		in.rechecks++
		for _, m := range in.members {
			if m.answers() {
				in.launch(ctx, m, job{keys: keys, forceRead: everyKey, plain: plain, betweenPolls: true})
			}
		}
		in.awaitReplies(ctx)
	}
}

// unconfirmed lists the disputed keys with a token that was read only once, or that have only just lost votes.
// After the first round, a key that some token holds has been read often enough.
func (in *inspection) unconfirmed(before map[*knownKey]doubt, again bool) []*knownKey {
	_, disputed := in.needConfirming(before, false)
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.DeleteFunc(disputed, func(k *knownKey) bool {
		ballots := in.ballots(k)
		quorum := in.inspector.quorum
		if len(in.related.parts[k.key]) > 0 || again && ballots.State(quorum) == judge.Held {
			return true
		}
		if k.track == nil {
			k.track = in.allocators.tracks.One()
		}
		return !k.track.Recheck(ballots, quorum)
	})
}
