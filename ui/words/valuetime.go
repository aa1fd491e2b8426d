package words

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/text"
)

// ownerTime says what the time in an owner's value is, as parts for [Join].
func ownerTime(l *inspect.Lock, o *inspect.Owner, now time.Time) []text.Safe {
	if o.Since.IsZero() {
		return nil
	}
	mac, made := dialect.ValueMade(l.Library, o.Token)
	what := text.Safe("requested ")
	if made {
		what = "token generated "
	}
	if o.Since.After(now.Add(time.Minute)) {
		return []text.Safe{what + text.Clean(o.Since.UTC().Format(time.DateTime)) + " UTC (client clock is wrong)"}
	}
	return []text.Safe{what + Coarse(now, o.Since) + " ago" + when(!made, " (client clock)") + when(mac != "", ", MAC address "+text.Clean(mac))}
}

// madeBound is when the holder's value was made, if that upper bound says more about the age of
// the hold than the lower bound does. Otherwise it is zero.
func madeBound(l *inspect.Lock, now time.Time) time.Time {
	o, _ := l.Holder()
	if l.State != inspect.Held || o.Since.IsZero() || o.Since.After(now) {
		return time.Time{}
	}
	most := now.Sub(o.Since)
	switch _, made := dialect.ValueMade(l.Library, o.Token); {
	case !made:
	case !l.HeldSince.IsZero() && (!l.HeldIsMinimum || l.Has(inspect.Stuck) || now.Sub(l.HeldSince) >= most/2):
	case !l.Expiry.Never && most > dialect.LeaseMost:
		// Under a TTL so old a value is more often the ID of a record than a token.
	default:
		return o.Since
	}
	return time.Time{}
}

func (v Voice) atMost() text.Safe { return v.choose("≤", "<=") }
