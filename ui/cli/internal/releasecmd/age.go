package releasecmd

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/text"
)

// What --if-held-for goes by.

// tooYoung says why an owner is not known to have held a lock for so long, "" if that is known.
func tooYoung(l inspect.Lock, owner inspect.Owner, now time.Time, least time.Duration) string {
	if first, _ := l.Holder(); first.Token != owner.Token {
		return "the known hold time is for a different token"
	}
	if !l.OnRedis() {
		return tooYoungInStore(l, now, least)
	}
	doubt, inAge := doubtOfTime(l, owner, now)
	held, known := time.Duration(0), !l.HeldSince.IsZero() && !inAge
	if known {
		held = max(0, now.Sub(l.HeldSince))
	}
	exact := known && !l.HeldIsMinimum
	if l.Idle.Known { // taking a lock writes its key
		held, known = max(held, l.Idle.Value), true
	}
	const advice = "if the holder is gone, use --token (see dlock get) instead of --if-held-for"
	only := fmt.Sprintf("known to be held for only %s, less than %s", text.Duration(held), text.Duration(least))
	idle := "the key's idle time is unknown"
	if l.Idle.Known {
		idle = fmt.Sprintf("the key was read or written %s ago", text.Duration(l.Idle.Value))
	}
	switch {
	case !known:
		only = "the hold time is unknown"
	case held >= least:
		return ""
	case exact:
		return only + ": the lock was acquired that long ago"
	}
	return fmt.Sprintf("%s: %s, and %s; %s", only, cmp.Or(doubt, "the timestamp in the value does not prove a longer hold time"), idle, advice)
}

// doubtOfTime says why the value gives no age to release by, "" if it gives one. inAge says
// that the lock's HeldSince rests on that time all the same: a warning needs less proof.
func doubtOfTime(l inspect.Lock, owner inspect.Owner, now time.Time) (doubt string, inAge bool) {
	if owner.Since.IsZero() {
		return "the value does not show when the lock was acquired", false
	}
	if dialect.AgeIsEstimate(l.Library) {
		return "the age of " + l.Library + " locks is an estimate", true
	}
	library, _ := dialect.ByName(l.Library)
	at, exact := dialect.HeldBy(library, l.ID.Key, dialect.Holder{Token: owner.Token, Since: owner.Since}, now)
	switch left, ends := l.Expiry.Remaining(now); {
	case at.IsZero():
		return "the timestamp in the value may be when the holder started or began waiting", false
	case exact, at.After(now), !l.HeldIsMinimum:
	case ends && !l.Expiry.Never && left < now.Sub(at):
		// A fresh lease with an old time in its value looks like this, and ends by itself.
		return fmt.Sprintf("the timestamp in the value may predate this lock, which expires in %s", text.Duration(left)), true
	case at.Equal(at.Truncate(time.Hour)):
		return "the timestamp in the value is exactly on the hour, so it may be a job's scheduled time", true
	}
	return "", false
}

// tooYoungInStore is [tooYoung] where the store itself tells the age.
func tooYoungInStore(l inspect.Lock, now time.Time, least time.Duration) string {
	switch held := now.Sub(l.HeldSince); {
	case l.HeldSince.IsZero():
		return l.Habits.Store.Name() + " does not report how long it has been held; release with --token instead of --if-held-for"
	case held < least:
		only := string("known to be held for only " + text.Duration(max(0, held)) + ", less than " + text.Duration(least))
		if !l.HeldIsMinimum {
			return only
		}
		only += ": " + l.Habits.Store.Name() + " does not report when a lock was acquired"
		if l.Waiters.Value > 0 {
			only += ", and the waiters may have waited for an earlier holder"
		}
		return only + "; release with --token instead of --if-held-for"
	}
	return ""
}
