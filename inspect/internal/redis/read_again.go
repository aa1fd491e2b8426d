package redis

import (
	"strconv"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// decideRead decides whether to read the value. If not, it carries the previous reading over.
func (srv *server) decideRead(q *question) {
	if kind, ok := srv.companionType(q.Key, q.Sample.Received()); ok {
		r := &evidence.Reading{Content: evidence.Unread}
		r.Recognise(dialect.Entry{Key: q.Key, Type: kind}, srv.of.libraries)
		q.Sample.Reading = r
		return
	}

	b := q.Before
	postponed := postponesRead(q)
	unchanged := q.Known && evidence.SameGrant(b, q.Sample) && (postponed || !mayBeRewritten(q))
	s := &q.Sample
	if unchanged && q.idleIsRecent {
		s.Idle = b.Idle
		s.Touched = b.Touched
		s.IdleAsked = b.IdleAsked
	}

	needsRead := q.Fresh || !unchanged
	if !needsRead && !postponed {
		needsRead = rereadIsDue(b, q.Sample, q.Key, q.keys)
	}
	if needsRead || srv.mayHaveBecomeReadable(b, q.Sample.Sent()) {
		q.read = true
		if q.idle == nil {
			// The idle time was not queried in this poll yet. It will be queried in the same round trip as the value,
			// so the old idle time is cleared.
			s.Idle = 0
			s.Touched = nil
			s.IdleAsked = false
			q.idleIsOptional = unchanged && !q.Fresh && !q.idleIsRecent
		}
		return
	}

	s.Reading = b.Reading
	s.Read = b.Read
	s.Barred = b.Barred
	s.Beside = b.Beside
	srv.applyExtras(q)
}

const (
	// A read that is not urgent waits until the key has been idle for quietTime. It may also happen right after another
	// client's access, if the key had been idle for quietBeforeAccess at the last poll. Both times are longer than the
	// pauses between a waiting client's retries, so that dlock's reads do not look like such a client.
	quietTime, quietBeforeAccess = 4 * time.Second, 3 * time.Second
	// For youngHold after an acquisition, no read is postponed. A new holder is likely to be replaced soon, and that
	// must not be noticed late.
	youngHold = 30 * time.Second
)

// postponesRead reports whether a read that is not urgent must wait. A read may reset the idle time, so frequent reads
// by several dlock processes could look like a client that keeps retrying the lock. Each process therefore reads only
// when the key has been idle for quietTime, or right after the first access that follows such an idle period.
func postponesRead(q *question) bool {
	if q.idle == nil && q.waitsForItsTurn() {
		return true
	}
	b := &q.Before
	now := q.Sample.Sent()
	hasNewIdleTime := q.Sample.IdleAsked && q.idle != nil
	if !hasNewIdleTime || b.Polled() || now.Sub(b.AbsentAt()) < youngHold {
		return false
	}

	isQuiet := now.Sub(q.lastTouch) >= quietTime
	// wasQuiet allows a read right after a client's access that has ended an idle period. That needs the idle time from
	// each poll, since the access would otherwise be noticed too late.
	wasQuiet := !q.hasRareIdleTimes() && untouchedFor(b) >= quietBeforeAccess
	longest := blindRereadInterval
	if expiryShowsNewHolder(b) {
		longest = maxRereadInterval
	}
	return !isQuiet && !wasQuiet && now.Sub(b.ReadAt()) < 2*longest
}

// untouchedFor is how long neither dlock nor a client had accessed a key when a sample was taken.
func untouchedFor(s *evidence.Sample) time.Duration {
	return min(s.Sent().Sub(s.ReadAt()), s.Sent().Sub(s.TouchedAt()))
}

// waitsForItsTurn reports whether this poll needs only the TTL of a lock. That is so if no user is looking at the lock,
// a new holder would show in its TTL, and this is not one of the occasional polls that read its idle time.
func (q *question) waitsForItsTurn() bool { return q.hasRareIdleTimes() && !q.hasItsTurn }

// hasRareIdleTimes reports whether most polls skip a key's idle time. That is so for a lock that no user is looking at,
// if a new holder would show in its TTL. The idle time is then read only now and then (see hasItsTurn), or after a
// client has accessed the key.
func (q *question) hasRareIdleTimes() bool {
	return q.Background && q.Known && expiryShowsNewHolder(&q.Before)
}

func expiryShowsNewHolder(s *evidence.Sample) bool { return !s.Never && s.Reading.Type() == "string" }

// mayBeRewritten reports whether the idle time shows an access that calls for a new read of the value.
// Not every access does, since polling waiters cause one all the time. If a read followed each access, two dlock
// processes would keep each other reading, and look like waiters themselves.
func mayBeRewritten(q *question) bool {
	b := &q.Before
	if !q.Sample.IdleAsked || !evidence.TouchedBetween(*b, q.lastTouch) {
		return false
	}
	sinceRead := q.Sample.Sent().Sub(b.ReadAt())
	// Here a new holder usually shows as a new expiry, so an access alone leads to a read less often. The exception is
	// a holder that writes the key by SET with KEEPTTL.
	if expiryShowsNewHolder(b) {
		return !b.ExpectsRead(q.lastTouch) && (b.Gap == 0 || sinceRead >= 2*blindRereadInterval)
	}
	return !b.ExpectsRead(q.lastTouch) || sinceRead >= blindRereadInterval
}

// idleSinceOwnRead reports whether an idle time that was read only to detect waiters shows no access since dlock's own
// previous read. The caller then drops the idle time, since it tells nothing new. Keeping it would make this sample
// differ from both the previous and the next sample, and each difference makes the Watch classify the lock again.
func (q *question) idleSinceOwnRead() bool {
	return q.idleIsOptional && evidence.SameValue(q.Before, q.Sample) && !evidence.TouchedBetween(q.Before, q.lastTouch)
}

// succeed carries the history of the previous sample, such as the idle time from before dlock's first read, over to the
// new sample.
// The exception is a caller that does not poll (q.once), when the key's expiry has changed between the two samples. The
// key was then written, perhaps so soon after dlock's read that the idle time cannot show it. The caller sees only the
// last sample, so that sample keeps the idle time that the server has just reported.
func (q *question) succeed() {
	reported := q.Sample
	q.Sample = reported.Succeeds(q.Before)
	if q.once && !evidence.SameGrant(q.Before, reported) {
		q.Sample.Idle = reported.Idle
		q.Sample.Touched = reported.Touched
	}
}

// companionType returns the type of a confirmed auxiliary key, such as a queue. Its content is not needed. Reading it
// would reset the idle time, which shows whether the key was abandoned.
func (srv *server) companionType(key string, now time.Time) (kind string, ok bool) {
	if !srv.companions.has(key, now) {
		return "", false
	}
	at, _ := srv.of.libraries.Place(key)
	return at.Type, at.Wrote == nil && at.Type != "string"
}

// mayHaveBecomeReadable reports whether a value that could not be read may have become readable.
func (srv *server) mayHaveBecomeReadable(before evidence.Sample, now time.Time) bool {
	if before.Content() != evidence.Unread || before.Barred && now.Sub(before.ReadAt()) < forbiddenAge {
		return false
	}
	kind := before.Reading.Type()
	if commands, collection := collections[kind]; collection {
		return srv.allowed(commands.whole) || srv.allowed(commands.page)
	}
	return srv.allowed("GETRANGE") || srv.allowed("GET")
}

const (
	// firstRereadDelay is the delay of the second read, which finds changes that the idle time could not show
	// right after the first. The interval then doubles.
	firstRereadDelay = 2500 * time.Millisecond
	// blindRereadInterval is the longest interval for a key without a TTL or an idle time, where only a read shows
	// a new value.
	blindRereadInterval = 5 * time.Second
	// maxRereadInterval is the longest interval for a key with both a TTL and an idle time. It can be long, since the
	// idle time shows every write except a write right after dlock's own read.
	maxRereadInterval = time.Minute
)

// rereadIsDue reports whether to read a value again although nothing shows a change. Such a read may reset the idle
// time, but without it dlock could go on showing a former holder. The interval grows with the number of keys, which
// bounds the load.
func rereadIsDue(before, s evidence.Sample, key string, keys int) bool {
	if before.Content() == evidence.Unread {
		return false
	}
	longest := maxRereadInterval
	if s.Never || !s.IdleAsked {
		longest = blindRereadInterval
	}
	stretch := time.Duration(1 + keys/maxDetailedKeys)
	pause := min(max(2*before.Gap, firstRereadDelay*stretch), longest*stretch)
	return s.Sent().Sub(before.ReadAt()) >= store.Spread(pause, key)
}

// Keys that hold the same integer below sharedIntegers share one object in the server.
const sharedIntegers = 10_000

// ownsIdleTime reports whether a sample's idle time really belongs to its key. Keys whose value is the same small
// integer share one object in the server, and OBJECT IDLETIME reports that object's idle time. The result is also false
// for a string that could not be read, since it may be such an integer.
func ownsIdleTime(s *evidence.Sample) bool {
	if s.Presence != evidence.Present {
		return false
	}
	if _, collection := collections[s.Reading.Type()]; collection {
		return true
	}
	if s.Content() == evidence.Unread || s.Reading.Raw() != nil {
		return false
	}
	e := s.Reading.Entry()
	if e.Type != "string" || len(e.Value) > 4 {
		return true
	}
	n, err := strconv.Atoi(e.Value)
	isSmallInteger := err == nil && n >= 0 && n < sharedIntegers
	return !isSmallInteger || strconv.Itoa(n) != e.Value
}

// dropFrozenIdleTimes removes the idle times that were read during a background save. The server does not update idle
// times then, so a key that was just renewed may look idle for minutes. A key whose value and expiry are unchanged gets
// its previous idle time back, if that was read before notSavingAt.
func dropFrozenIdleTimes(answers []store.Question, notSavingAt time.Time) {
	for n := range answers {
		s := &answers[n].Sample
		before := answers[n].Before
		s.Idle = 0
		s.Touched = nil
		s.IdleAsked = false
		isUnwritten := evidence.SameGrant(before, *s) && evidence.SameValue(before, *s)
		if isUnwritten && before.Touched != nil && before.Touched.Sent.Before(notSavingAt) {
			s.Idle = before.Idle
			s.Touched = before.Touched
		}
	}
}
