package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

const (
	// shownFor is how long an unchanged lock that is not visible is reused without a new classification,
	// and so bounds the age of its Idle, its sample times and the figures in its Findings. It grows with
	// the number of locks, up to shownMost.
	shownFor  = 10 * time.Second
	shownMost = 5 * time.Minute
	// companionsAge is how often the companions of a lock that is not visible are read.
	companionsAge = 10 * time.Second
	// companionPollsAmongFew is the most polls between two reads of a lock's companions while there are only a few
	// locks. A lock that polls skip is read every pollsPerRead polls. This is a multiple of that, so that the
	// companions are read in a poll that reads the lock anyway.
	companionPollsAmongFew = 3 * pollsPerRead
)

// repeated is a reply that shows no change. It is added to its lock's history only after the changed locks have been
// classified. Their classification compares them with other locks, and must see those as they were in the previous
// poll.
type repeated struct {
	key             *knownKey
	classifications uint32 // keySchedule.classifications when the reply came
	from            *member
	at              int // the member's index among the key's voters
	ttl             time.Duration
	asked           *evidence.Trip
}

// repeats reports whether a member's reply agrees with the last snapshot, so that the lock needs no new
// classification. If so, it queues the reply for the lock's history.
func (t *watchScheduler) repeats(m *member, k *knownKey, at int, before, one evidence.Sample) bool {
	rebuilt := k.schedule.seen == t.polls && t.rebuildVisible
	if k.track == nil || k.lock == nil || rebuilt {
		return false
	}
	if m.outdated(before) || m.isOfOldPrimary(before) || !k.track.Stands(k.lock, at, before, one) {
		return false
	}
	if t.history.WasAwaySince(m.status.Name, before.Received()) {
		return false // the same value may have been written again
	}
	aged := one.Sent().Sub(k.lock.Copies[at].SampledAt) >= store.Spread(t.reuseFor(), k.key)
	if len(t.related.parts[k.key]) > 0 || aged && len(t.known) <= maxKeysEachPoll {
		return false
	}
	if aged {
		if len(t.aged) == 0 {
			t.agedSince = one.Sent()
		}
		t.aged = append(t.aged, k)
	}
	t.repeated = append(t.repeated, repeated{k, k.schedule.classifications, m, at, one.Life, one.Asked})
	return true
}

func (t *watchScheduler) reuseFor() time.Duration {
	return min(shownMost, time.Duration(1+len(t.known)/maxKeysEachPoll)*shownFor)
}

// agedWait is how long the periodic classification of an unchanged lock may be put off, so that one snapshot can
// classify many such locks together.
func (t *watchScheduler) agedWait() time.Duration { return t.reuseFor() / 10 }

// rebuildAged queues for classification the unchanged locks that snapshots have reused for too long (t.aged). It waits
// until some other key has changed or agedWait has passed, because each snapshot that classifies any lock allocates a
// new list of all locks.
func (t *watchScheduler) rebuildAged(now time.Time) {
	if len(t.dirty) == 0 && now.Sub(t.agedSince) < t.agedWait() {
		return
	}
	for _, k := range t.aged {
		t.mark(k)
	}
	t.aged = nil
}

// applyRepeated applies the unchanged replies to the locks' histories. It skips a lock that was classified since the
// reply came, since its history then has the reply.
func (t *watchScheduler) applyRepeated() {
	for _, r := range t.repeated {
		if tr := r.key.track; tr != nil && r.classifications == r.key.schedule.classifications && r.from.answers() {
			tr.Repeat(r.at, r.ttl, r.asked)
		}
	}
	clear(t.repeated)
	t.repeated = t.repeated[:0]
}

// markVisible begins a poll. It notes which keys are visible in this poll, and sets the scheduler's other fields that
// describe the poll.
func (t *watchScheduler) markVisible(interval time.Duration) {
	t.polls++
	t.onScreen(func(k *knownKey) { k.schedule.seen = t.polls })
	t.hasScreen = t.inspector.hasScreen.Load()
	t.refreshing = slices.ContainsFunc(t.members, func(m *member) bool { return m.fresh })
	t.companionPolls = uint32(companionPolls(len(t.known), interval))
	// If no keys are on screen, the first locks of the list count as visible. Among very many locks, classify those
	// only in some polls while they are unchanged: doing so only updates their sample times, but makes the snapshot
	// copy the whole list.
	t.rebuildVisible = !t.rotation.on || len(t.inspector.nowVisible()) > 0 || t.polls%t.companionPolls == 0
}

// companionPolls returns the number of polls between two reads of a lock's companions and idle time, in a Watch of so
// many keys. It applies to locks that are not [watchScheduler.inForeground], such as those off screen.
func companionPolls(keys int, interval time.Duration) int {
	polls := int(max(1, companionsAge/interval))
	if keys <= visibleUsual {
		return min(polls, companionPollsAmongFew)
	}
	return polls
}

// companionsDue reports whether this poll reads the companions of a key.
func (t *watchScheduler) companionsDue(k *knownKey) bool {
	return t.inForeground(k) || (store.Scatter(k.key)+t.polls)%t.companionPolls == 0
}
