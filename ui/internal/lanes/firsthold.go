package lanes

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
)

// Found remembers the hold that a lock had when a view began to follow it. If dlock found that hold at its start, no
// event has its beginning, and snapshots have its age only while it is known to be stored. The zero value is empty.
type Found struct {
	owner inspect.Owner
	// since and sinceIsMinimum are the hold's age, and until is the time of the last snapshot that had it.
	since, until   time.Time
	sinceIsMinimum bool
}

// Update takes the lock of a snapshot.
func (f *Found) Update(l *inspect.Lock, now time.Time) {
	owner, _ := l.Holder()
	switch {
	case l.State != inspect.Held || provenSince(l).IsZero():
	case f.since.IsZero() || now.Before(f.since): // a replay may have gone back
		*f = Found{owner: owner, since: l.HeldSince, until: now, sinceIsMinimum: l.HeldIsMinimum}
	case owner.Token == f.owner.Token && !l.HeldSince.After(f.since):
		f.until = timeorder.Later(f.until, now)
	}
}

// provenSince is HeldSince, or zero if that is only an estimate, which a chart cannot mark.
func provenSince(l *inspect.Lock) time.Time {
	if l.HeldSince.Equal(l.EstimatedSince) {
		return time.Time{}
	}
	return l.HeldSince
}

// addFound gives its beginning to the hold that was found.
func (p *past) addFound(f Found, l *inspect.Lock, now time.Time) {
	if f.since.IsZero() || now.Before(f.since) {
		return
	}
	until := timeorder.Earlier(f.until, now)
	undecided := l.State != inspect.Held && l.State != inspect.Expired
	if undecided && len(p.holds) == 0 && !l.Hot() {
		p.add(f.owner.Token, f.owner.Name, until)
	}
	if len(p.holds) == 0 {
		return
	}

	// Any older hold would have an event for the start of this one. After a pause, the value may be
	// that of another hold.
	h := &p.holds[0]
	sameToken := h.tokenHash == "" || h.tokenHash == trace.TokenHash(f.owner.Token)
	continuesFound := f.since.Before(h.From) && h.From.Sub(until) < p.lag
	if sameToken && h.StartUnseen && continuesFound {
		h.From = f.since
		h.StartUnseen = f.sinceIsMinimum
	}
}
