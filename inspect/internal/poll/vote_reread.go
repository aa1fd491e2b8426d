package poll

import (
	"context"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// Nodes are not read at the same instant, so a lock that changes hands between two reads would look split. Up to
// confirmKeys keys on which the nodes newly disagree are therefore reread before the disagreement is reported.
//
// A Watch rereads them confirmRounds times, since it gets another chance in its next poll. Other calls go on for up to
// confirmMost rounds while the disagreement keeps changing. A disagreement that is unchanged after recheckPause needs
// no further round, so on a slow link one reread can be enough.
const (
	confirmRounds = 2
	confirmMost   = 20
	confirmKeys   = 1000
)

// confirm completes the votes before keys are classified. When one node has found a key, confirm asks the other nodes
// for it too. When the nodes newly disagree on a key, confirm reads it again on all of them. If plain is true, it reads
// only TTLs and values.
func (in *inspection) confirm(ctx context.Context, plain bool) {
	rounds := confirmRounds
	if in.purpose != forWatch {
		rounds = confirmMost
	}
	before := make(map[*knownKey]doubt)
	began := in.inspector.now()
	for round := range rounds {
		if !in.hasTimeToConfirm(began) {
			return
		}
		missing, disputed := in.needConfirming(before, round >= confirmRounds)
		again := make(map[*knownKey]struct{}, len(disputed))
		for _, k := range disputed {
			again[k] = struct{}{}
		}
		fresh := func(k *knownKey) bool {
			_, ok := again[k]
			return ok
		}

		asked := false
		for n, m := range in.members {
			keys := missing[n]
			if !in.layout.Sharded() {
				keys = append(keys, disputed...)
			}
			isReady := m.answers() && !m.busy
			if len(keys) > 0 && isReady && ctx.Err() == nil {
				in.launch(ctx, m, job{keys: keys, forceRead: fresh, plain: plain})
				asked = true
			}
		}
		if !asked {
			break
		}
		in.awaitReplies(ctx)
	}
	if len(before) > 0 {
		in.recheck(ctx, before, began, plain)
	}
}

// hasTimeToConfirm reports whether another round may begin. On a slow link the rounds for a few keys would delay a
// Watch's snapshot of all locks, so after one second a Watch leaves further rounds to its next poll.
func (in *inspection) hasTimeToConfirm(began time.Time) bool {
	return in.purpose != forWatch || in.inspector.now().Sub(began) < time.Second
}

// needConfirming returns the keys that confirm is to read. missing has, for each member, the keys that it has no
// sample of. disputed has the keys that all members have read, and disagree on.
//
// Each disagreement is recorded in before. With onlyChanged, a key is returned only if its votes differ from the
// recorded ones.
func (in *inspection) needConfirming(
	before map[*knownKey]doubt, onlyChanged bool,
) (missing [][]*knownKey, disputed []*knownKey) {
	in.mu.Lock()
	defer in.mu.Unlock()
	missing = make([][]*knownKey, len(in.members))
	now := in.inspector.now()
	for k := range in.scheduler.unclassified {
		disagree := false
		unasked := false
		asked := false
		var first evidence.Sample
		_, voters := in.voters(k.key)
		for n, m := range voters {
			if !m.answers() || m.busy {
				continue
			}
			one, ok := k.sample(n)
			ok = ok && !m.isOfOldPrimary(one)
			switch {
			case !ok && in.scheduler.defers(m, len(missing[m.at])):
				// The node has a backlog of keys to reread, and a later job reads this key.
				unasked = true
			case !ok, in.purpose == forStream && one.RanOut(now):
				// The node has no sample, or the TTL in its sample has run out while a Stream was reading other keys.
				unasked = true
				missing[m.at] = append(missing[m.at], k)
			case m.outdated(one):
			case !asked:
				first = one
				asked = true
			case !evidence.SameValue(first, one):
				disagree = true
			}
		}

		switch {
		case unasked, in.related.hides(k.key):
		case disagree && len(disputed) < confirmKeys:
			ballots := in.ballots(k)
			what := ballots.Dispute()
			isUnchanged := before[k].votes == what
			isConfirmed := isUnchanged && (onlyChanged || before[k].hasLasted(ballots))
			if k.track.Dispute() != what && !isConfirmed {
				disputed = append(disputed, k)
				in.recordDoubt(k, ballots)
			}
			before[k] = before[k].with(ballots, what)
		}
	}
	if onlyChanged {
		clear(missing)
	}
	return missing, disputed
}

// rereadStale rereads samples older than [store.StaleAfter]. One node's scan may end long before another's, and
// locks may have ended in between.
func (in *inspection) rereadStale(ctx context.Context) {
	old := make([][]*knownKey, len(in.members))
	now := in.inspector.now()
	in.mu.Lock()
	for _, k := range in.known {
		_, voters := in.voters(k.key)
		for n, m := range voters {
			if one, ok := k.sample(n); ok && m.answers() && now.Sub(one.Received()) > store.StaleAfter {
				old[m.at] = append(old[m.at], k)
			}
		}
	}
	in.mu.Unlock()
	for n, m := range in.members {
		if len(old[n]) > 0 {
			in.launch(ctx, m, job{keys: old[n]})
		}
	}
	in.awaitReplies(ctx)
}

const (
	// recheckPause is the pause before a disputed key is read once more. It is longer than a holder keeps a lock that
	// changes hands all the time, so such a lock has a new token afterwards. The rereads of confirm are only one round
	// trip apart, and often see the same holder.
	recheckPause = 100 * time.Millisecond
	// recheckRounds bounds the rereads of a lock for which no token has a quorum at any read.
	recheckRounds = 3
	// streamRechecks bounds how often one Stream waits for recheckPause, since it may have thousands of batches.
	streamRechecks = 30
)

// recheck waits for recheckPause, and then rereads the keys on which the nodes newly disagree. The new samples show
// package judge whether the same tokens are still there, or the lock is merely passing from holder to holder.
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

// unconfirmed returns the keys that recheck must read: those on which the nodes newly disagree, and which either have a
// token that only one read has shown so far, or lack the votes of some nodes. If again is true, as after recheck's
// first round, it leaves out the keys for which some token has a quorum.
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
