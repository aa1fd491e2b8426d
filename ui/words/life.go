package words

import (
	"cmp"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

// Renewals says what is known about renewals. That none was seen means little
// if it has not been watched for long: since is when watching began.
func Renewals(l *inspect.Lock, since, now time.Time) text.Safe {
	if l.Habits.Session {
		return ""
	}
	if l.Renewals == 0 {
		from := since
		if l.HeldSince.After(from) {
			from = l.HeldSince
		}
		if !since.IsZero() && now.Sub(from) >= time.Second {
			return "no renewal seen in " + Coarse(now, from)
		}
		return "no renewal seen"
	}
	if l.Renewals == 1 {
		return "renewed once, " + Age(now, l.LastRenewal) + " ago"
	}
	return "renewed " + text.Count(l.Renewals) + " times, last " + Age(now, l.LastRenewal) + " ago"
}

// Life is what the evidence says about a holder.
type Life int

// What can be said of a holder.
const (
	LifeUnknown Life = iota // not watched long enough
	LifeAlive
	LifeSilent
)

// Alive weighs whether the holder still runs. It is never certain: a
// renewal shows that its watchdog ran, and silence shows nothing by itself.
func Alive(l *inspect.Lock, watchedSince, now time.Time) (Life, text.Safe) {
	full := l.FullTTL
	if full <= 0 {
		full = 10 * time.Second
	}
	// How recent a sign must be, and how long one has to watch for the next.
	recent, enough := full, full/2
	period := cmp.Or(l.RenewalPeriod, l.Habits.Renews)
	if period > 0 {
		recent = min(full, 2*period+time.Second)
		enough = min(enough, recent)
	}
	if l.RenewsLate() && l.RenewalPeriod == 0 {
		enough = full
	}
	// Nobody has watched the lock for longer than it has been there.
	if l.HeldSince.After(watchedSince) {
		watchedSince = l.HeldSince
	}
	switch {
	case l.Habits.Session:
		return LifeUnknown, connected
	case l.Expiry.Never:
		s := text.Safe("unknown: no TTL, so no renewals to observe")
		if l.Idle.Known && l.Idle.Value >= time.Minute {
			s += "; the key has been idle for " + text.Duration(l.Idle.Value)
		}
		return LifeUnknown, s
	case !l.LastRenewal.IsZero() && now.Sub(l.LastRenewal) <= recent:
		return LifeAlive, "renewed " + Age(now, l.LastRenewal) + " ago: the holder is likely alive"
	case !l.LastRenewal.IsZero():
		return LifeSilent, "stopped renewing: last renewal " + Age(now, l.LastRenewal) + " ago"
	case !l.HeldIsMinimum && !l.HeldSince.IsZero() && now.Sub(l.HeldSince) <= recent:
		if restored(l) {
			return LifeUnknown, restoredText(l, now)
		}
		return LifeAlive, "acquired " + Age(now, l.HeldSince) + " ago: the holder is likely alive"
	case watchedSince.IsZero() || l.HeldSince.IsZero() || now.Sub(watchedSince) < enough:
		return LifeUnknown, "unknown: no renewal seen so far"
	case period > 0:
		return LifeSilent, "no renewal seen in " + Coarse(now, watchedSince) + "; expected every " + text.Duration(period)
	default:
		return LifeSilent, "no renewal seen in " + Coarse(now, watchedSince) + ": the holder is dead, or never renews"
	}
}
