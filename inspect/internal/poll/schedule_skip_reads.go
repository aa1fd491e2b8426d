package poll

import (
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// Most reads of a Watch would find what the last one found, and some services bill for each. This file
// decides how much attention a key gets in a poll:
//
//   - A key in the foreground is read in full: it is on a screen, or has waiters.
//   - A key in the background has its idle time and companions read only when it is their turn.
//   - A settled key is in the background, and only a write can change it before the next polls. It is not
//     read while its server reports writes.
//   - Without such reports and without a screen, a settled lock that is old is skipped between its reads.

const (
	// pollsPerRead says that a lock which polls may skip is still read in every third poll. With a longer pause between
	// two reads, the lock's events, such as its release, would be flagged as noticed late.
	pollsPerRead = 3
	// skipAfterPolls is for how many polls a lock must have been held before it may be skipped. The pause between its
	// reads is then at most a tenth of the time that it has been held.
	skipAfterPolls = 10 * pollsPerRead
	// An expiry that is computed from a TTL is uncertain by the duration of the round trip. If the round trip took
	// longer than slowReply, the next poll reads the TTL again instead of skipping the key.
	slowReply = 250 * time.Millisecond
)

// inBackground reports whether no user is looking at a key. With a screen and only a few keys, none is in the
// background, since the user can scroll to any of them at once.
func (t *watchScheduler) inBackground(k *knownKey) bool {
	if t.hasScreen && len(t.known) <= visibleUsual {
		return false
	}
	return !t.inForeground(k) && !t.related.hides(k.key) && len(t.related.parts[k.key]) == 0
}

// inForeground reports whether this poll reads a key's idle time and companions as well as its TTL. With a screen, that
// is true of the visible keys. Without a screen, it is true of those locks at the top of the list for which the TTL
// tells too little, such as locks with waiters.
func (t *watchScheduler) inForeground(k *knownKey) bool {
	if k.schedule.seen != t.polls {
		return false
	}
	l := k.lock
	if t.hasScreen || t.refreshing || l == nil {
		return true
	}
	isDisputed := l.State != judge.Held && l.State != judge.Expired
	hasWaiters := l.Waiters.Value > 0 || l.LikelyAwaited()
	return isDisputed || l.Companion != nil || hasWaiters || l.Hot()
}

// isSettled reports whether a key in the background will stay as it is for the next few polls unless a client writes
// it. That is false, for example, if the key is about to expire.
func (t *watchScheduler) isSettled(k *knownKey, now time.Time, interval time.Duration) bool {
	if len(k.samples) == 0 || t.companionsDue(k) {
		return false
	}
	l := k.lock
	horizon := now.Add(pollsPerRead * t.pollPeriod(interval))
	if l == nil || l.State == judge.Expired {
		return !slices.ContainsFunc(k.samples, func(s evidence.Sample) bool {
			return s.Asked == nil || s.Presence != evidence.Absent
		})
	}
	mayChange := func(s evidence.Sample) bool {
		expires := !s.Never && s.Expiry().At.Before(horizon)
		isInexact := s.Received().Sub(s.Sent()) > slowReply
		if s.Asked == nil || s.Presence != evidence.Present {
			return true
		}
		return expires || isInexact || s.NeedsIdleTime(now)
	}
	// A lock with several holders (Shared) is never settled: each holder can expire without any write to the key.
	if l.State != judge.Held || l.Shared {
		return false
	}
	return !t.mustReadBy(k, now.Add(interval)) && !slices.ContainsFunc(k.samples, mayChange)
}

// pollPeriod is the time between two polls, which exceeds the interval on a slow link. It decides how early a lock is
// read before its TTL ends, since only a read shortly before that moment shows whether the lock expired or was released
// earlier.
func (t *watchScheduler) pollPeriod(interval time.Duration) time.Duration {
	period := interval
	for _, m := range t.members {
		if m.answers() {
			period = max(period, m.jobTime)
		}
	}
	return period
}

// mustReadBy reports whether package judge needs a new sample of a key by some time, for example to say
// that a renewal is missing.
func (t *watchScheduler) mustReadBy(k *knownKey, at time.Time) bool {
	return k.schedule.at > 0 && k.schedule.ask && k.schedule.due <= at.Sub(t.began)
}

// maySkip reports whether this poll may leave out locks that only a write can change. It is false if all servers report
// writes, since the store then omits those reads itself. It is also false with a screen, and if all keys must be reread
// from some node.
func (t *watchScheduler) maySkip() bool {
	isUntracked := func(m *member) bool { return m.answers() && m.scanned.Tracked.IsZero() }
	isBack := func(m *member) bool { return m.needsAllKeys() && !m.waits(t.inspector.now()) }
	return !t.hasScreen && slices.ContainsFunc(t.members, isUntracked) && !slices.ContainsFunc(t.members, isBack)
}

// skips reports whether this poll leaves a lock out. That requires a lock that has been held for long, that no user is
// looking at, that only a write can change, and that one of the last polls has read.
func (t *watchScheduler) skips(k *knownKey, now time.Time, interval time.Duration) bool {
	l := k.lock
	pause := pollsPerRead * interval
	if l == nil || l.State != judge.Held {
		return false
	}
	if l.HeldSince.IsZero() || now.Sub(l.HeldSince) < skipAfterPolls*interval {
		return false
	}
	// Do not skip a lock that is renewed often, since two renewals between reads would look like one. A renewed lock
	// whose period is still unknown is not skipped either: measuring the period takes a read in each poll.
	if l.Renewals > 0 && l.RenewalPeriod < 2*pause {
		return false
	}
	isDue := func(s evidence.Sample) bool { return now.Sub(s.Sent()) > pause-interval/2 }
	return t.inBackground(k) && t.isSettled(k, now, interval) && !slices.ContainsFunc(k.samples, isDue)
}
