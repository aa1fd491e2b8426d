package releasecmd

import (
	"cmp"
	"fmt"
	"time"

	"dlock/inspect"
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
	age := l.ProvenAge(now)
	const advice = "if the holder is gone, use --token (see dlock get) instead of --if-held-for"
	only := fmt.Sprintf("known to be held for only %s, less than %s", text.Duration(age.AtLeast), text.Duration(least))
	idle := "the key's idle time is unknown"
	if l.Idle.Known {
		idle = fmt.Sprintf("the key was read or written %s ago", text.Duration(l.Idle.Value))
	}
	switch {
	case !age.Known:
		only = "the hold time is unknown"
	case age.AtLeast >= least:
		return ""
	case age.Exact:
		return only + ": the lock was acquired that long ago"
	}
	return fmt.Sprintf("%s: %s, and %s; %s", only, cmp.Or(age.Doubt, "the timestamp in the value does not prove a longer hold time"), idle, advice)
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
