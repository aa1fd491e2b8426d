package words

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// ownerTime says what the time in an owner's value is, as parts for [Join].
func ownerTime(l *inspect.Lock, o *inspect.Owner, now time.Time) []text.Safe {
	if o.Since.IsZero() || dialect.AgeIsFromTTL(l.Library) {
		return nil
	}
	mac, made := dialect.ValueMade(l.Library, o.Token)
	what := text.Safe("requested ")
	if made {
		what = "token generated "
	}
	clock := text.Safe("client clock")
	if l.Habits.Store == dialect.ZooKeeper { // the ctime of a znode
		clock = "server clock"
	}
	if o.Since.After(now.Add(time.Minute)) {
		at := text.Clean(o.Since.UTC().Format(time.DateTime)) + " UTC"
		if l.OnRedis() && l.Library == dialect.Unknown && !made { // many locks that use SETNX store when they expire
			return []text.Safe{"contains " + at + " (an expiry time, or the client clock is wrong)"}
		}
		return []text.Safe{what + at + " (" + clock + " is wrong)"}
	}
	source := onlyIf(!made, " ("+clock+")") + onlyIf(mac != "", ", MAC address "+text.Clean(mac))
	return []text.Safe{what + Coarse(now, o.Since) + " ago" + source}
}
