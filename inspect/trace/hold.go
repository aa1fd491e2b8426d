package trace

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

// hold is one acquisition. Its state changes only in [lock.end] and [lock.insert]. Invariants:
//
//   - Its ending is zero exactly in the state StillHeld, and such a hold is in lock.holds or is lock.elsewhere.
//   - A hold that is Released or Unknown is not in lock.holds. One that ended otherwise stays there
//     while its client may still act as the holder.
//   - A release by DEL is only presumed, and [lock.reportRemoval] may correct it to Deleted.
type hold struct {
	// attempt is the wait that it ended, or nil.
	attempt *wait
	token   token
	// alias is the token as it was read, if a library stores more than the token.
	alias  uint64
	client client
	// evidence is what client did at time at. passedOn says that another host used the token before.
	evidence string
	at       instant
	passedOn bool
	// worker is the client that runs a queued job, as it showed at workerAt. The hold's client only queued it.
	worker   client
	workerAt instant

	start      instant // or when it was first seen
	startSeen  bool
	wait       *wait   // from which a guessed hold came
	acquiredBy *script // nil unless a script was seen to acquire it
	script     *script // that first wrote the token, if that may have been a renewal
	// until is the expiry, which was set at since. That is 0 if it was only read.
	until, since instant
	renewed      bool
	// extended says that a command has moved a known expiry, and fullTTL is the TTL before one shortened it.
	extended bool
	fullTTL  time.Duration
	cut      cut
	// extendedByOther says that another host has set its TTL without a check, as any host does with a session.
	extendedByOther bool

	ending
	releasedAt instant // when the client gave it up, in time or not
	next       *hold   // the first hold after it ended
	retried    retry
	cycle      *cycle
	waitsFor   *lock // in that cycle
	reported   basis // of its finding so far
	// unrelatedDelete is the time of its client's last DEL that was probably meant for a later hold.
	unrelatedDelete instant
	// readAt is the holder's first GET after the expiry, and foundFree its client if the key was free
	// then. See [lock.countRead].
	readAt    instant
	foundFree client
	// These incidents of the hold were counted: its client waited in a cycle, or extended a later hold.
	deadlocked, renewedOther bool
	connection               holds.Connection
	refusals                 holds.Attempts // set when it ends; see lock.refusals
	// ownAttempts counts the attempts with its own token that it has refused.
	ownAttempts int
	// overwritten and takenOver are those of [holds.Hold].
	overwritten, takenOver bool
	// storedBy has written the token with GETSET, which does not show that it holds the lock.
	storedBy client
	// entry is its place in the record of holds, and recorded what was last passed to it.
	entry    *holds.Record
	recorded Hold
	// provisional says that it is kept out of that record; see [lock.awaitQuorum].
	provisional bool
	// belowQuorum says that it has ended as a token of [Replay.SetBelowQuorum].
	belowQuorum bool
	// hadQuorum says that a read has found it as the only holder of a Redlock.
	hadQuorum bool
	// beforeGap is the time of the last command on the key before the gap that has left the hold unverified.
	beforeGap instant
	// ifRefused is the hold that was read, if only the expiry from a separate EXPIRE shows that this one's attempt
	// has succeeded. See [lock.doubtAcquisition].
	ifRefused *hold
	// deletion is that of [lock.recordDeleteElsewhere], until the next read.
	deletion *ending
	// miss is the release or renewal that has changed nothing although the hold seems to be stored. See [lock.confirmLoss].
	miss *op

	// The reasons why it may not be as it was replayed. They are independent of each other.
	guessed    bool // no command has proven that its attempt succeeded
	assumed    bool // it had ended before any command supported that guess
	unverified bool // a gap came since it was known to be stored
	doubtful   bool // it may have been renewed or released in a gap
}

// ending is how and when the key lost a hold's token.
type ending struct {
	state Ending
	ended instant
	by    client // that sent the DEL or the flush
	// refused is when an attempt of that client had just failed. It is 0 if none had, or the state is not Deleted.
	refused instant
	// blamed is the confidence of the finding about that client's DEL so far, or 0 if there is none.
	blamed Confidence
	// first is the hold whose removal led to this DEL: its client went on to release, and met the next
	// holder's lock, and so on. It is nil if this DEL was the first.
	first *hold
	// cause is why the hold was Lost, and noticed is when a command showed that. Only the time of a flush is known.
	cause   lossCause
	noticed instant
}

// retry says who has tried to acquire the lock since a hold ended, and so has left it behind.
type retry uint8

const (
	noRetry retry = iota
	byItsHost
	byItsConnection
)

const (
	acquired = "acquired"
	renewed  = "renewed"
	tried    = "tried"
)

func (h *hold) stored() bool { return h.state == StillHeld }

func (h *hold) spansGap() bool { return h.unverified || h.doubtful }

func (h *hold) retractable() bool { return h.guessed && h.wait != nil }

// expiredBy reports whether the key may have expired by a time.
func (h *hold) expiredBy(at instant) bool { return h.until != 0 && h.until <= at+edge }

func (h *hold) ttl() time.Duration {
	if h.since == 0 || h.until == never {
		return 0
	}
	return h.until - h.since
}

// mayAct reports whether a hold has ended so recently that its client may still be working.
func (h *hold) mayAct(now instant) bool {
	if h.stored() || h.doubtful {
		return false
	}
	ttl := cmp.Or(h.ttl(), h.until-h.start)
	return h.until == never || now-h.until < 10*max(ttl, time.Second)
}

func (h *hold) confidence() Confidence {
	if h.guessed || h.doubtful {
		return Likely
	}
	return Confirmed
}

// overlap is for how long a later hold is known to have lasted by now.
func (h *hold) overlap(now instant) time.Duration {
	switch {
	case h == nil:
		return 0
	case h.releasedAt != 0:
		now = h.releasedAt
	case h.stored() && !h.unverified:
	case h.stored() || h.doubtful || h.state == Unknown:
		now = max(h.start, h.at)
	default:
		now = h.ended
	}
	return max(now-h.start, time.Microsecond)
}

// end notes that the key no longer stores a hold.
func (l *lock) end(h *hold, e ending) {
	if h.stored() {
		h.refusals = l.refusals
		l.refusals = holds.Attempts{}
		h.belowQuorum = l.isBelowQuorum(h)
	}
	h.ending = e
	l.renewers = renewers{}
	l.dirty = true
	if h.connection == holds.Closed {
		h.connection = 0
	}
}

func (l *lock) expire(h *hold) {
	l.end(h, ending{state: Expired, ended: h.until})
	h.doubtful = h.spansGap() || h.miss != nil
	h.miss = nil
	if !h.doubtful && h.releasedAt == 0 {
		l.expiries++
		if l.unique(h.token) {
			l.group.reads.expired++
		}
	}
}

// drop stops following the holds that meet a condition.
func (l *lock) drop(meets func(*hold) bool) {
	l.holds = slices.DeleteFunc(l.holds, func(h *hold) bool {
		if !meets(h) {
			return false
		}
		h.next = nil
		if h.stored() {
			l.end(h, ending{state: Unknown, ended: max(h.start, l.table.period.now)})
			l.explain(h.token.String())
		}
		return true
	})
}

func (l *lock) remove(h *hold) { l.drop(func(other *hold) bool { return other == h }) }

// insert makes h a stored hold. Unless it is a member of a collection, no other remains.
func (l *lock) insert(h *hold, member bool) {
	l.holds = slices.DeleteFunc(l.holds, func(other *hold) bool { return other == h })
	h.ending = ending{}
	h.next = nil
	h.unverified = false

	ended := 0
	l.drop(func(other *hold) bool {
		if other.stored() && other.expiredBy(h.start) {
			l.expire(other)
		}
		if other.stored() {
			return !member
		}
		ended++
		if other.next == nil && other.ended <= h.start+edge {
			other.next = h
		}
		return false
	})
	if ended > maxEnded || len(l.holds) >= maxHolds {
		l.makeRoomFor(h)
	}

	l.holds = append(l.holds, h)
	l.content = proven
	l.vacant = 0
	l.added++
	l.dirty = true
	l.addToHistory(h)
}

// makeRoomFor stops following one of the earlier holds.
func (l *lock) makeRoomFor(h *hold) {
	// Work that takes many TTLs is released by the oldest, unless that has crashed.
	i := maxEnded / 2
	if oldest := l.holds[0]; h.start-oldest.start > 100*max(oldest.ttl(), time.Second) {
		i = 0
	}
	l.countHold(l.holds[i], 0)
	l.remove(l.holds[i])
}

func (l *lock) addToHistory(h *hold) {
	// A hold that is only verified again may be older than all of the history.
	if n := len(l.history); !slices.Contains(l.history, h) && (n < MaxHistory || h.start >= l.history[0].start) {
		if n == MaxHistory {
			l.record(l.history[0])
		}
		l.history = append(slices.Delete(l.history, 0, max(0, n+1-MaxHistory)), h)
	}
}

// ConfirmExpiry takes another source's verdict that a hold ran to its expiry at about that time.
// If that fell between two samples, its client's later commands count again.
func (r *Replay) ConfirmExpiry(db int, key, tokenHash string, at time.Time) {
	l := r.table.locks[lockID{db, key}]
	if l == nil {
		return
	}
	for _, h := range l.holds {
		expiredInGap := h.state == Expired && h.doubtful
		if expiredInGap && h.tokenHash() == tokenHash && (h.ended-instantOf(at)).Abs() < evidence.PolledEndSlack {
			h.guessed = true
			h.unverified = false
			h.doubtful = false
			l.dirty = true
		}
	}
}

func (h *hold) tokenHash() string { return token{hash: cmp.Or(h.alias, h.token.hash)}.String() }

// History returns the latest holds of a key, oldest first.
func (r *Replay) History(db int, key string) (all []Hold) {
	l := r.table.locks[lockID{db, key}]
	if l == nil {
		return nil
	}
	for _, h := range l.history {
		all = append(all, l.observation(h))
	}
	slices.SortStableFunc(all, func(a, b Hold) int { return a.Start.Compare(b.Start) })
	return all
}
