package words

import (
	"dlock/inspect"
	"dlock/ui/text"
)

// What is said about waiters that no library records, and about holds that may block them.

// NoAlarm takes the place of [NoTrouble] where clients may be waiting unseen.
const NoAlarm text.Safe = "NO ALERTS"

const hangAdvice text.Safe = "If a client is blocked, press / to find its lock."

// sample counts locks of one kind, and keeps the one held longest.
type sample struct {
	n      int
	oldest *inspect.Lock
}

func (s *sample) add(l *inspect.Lock, n int) {
	if s.n += n; s.oldest == nil || !l.HeldSince.IsZero() && l.HeldSince.Before(s.oldest.HeldSince) {
		s.oldest = l
	}
}

// hints is the part of a [Census] about locks whose waiters are not recorded.
type hints struct {
	hidden                int // locks whose waiters are neither known nor likely
	likely, long, retaken sample
}

// AddHints counts what is known, and what is not, about the waiters of n locks like l.
func (c *Census) AddHints(l *inspect.Lock, n int) {
	if l.LikelyAwaited() {
		c.hints.likely.add(l, n)
	} else if !l.Waiters.Known {
		c.hints.hidden += n
	}
	if longHeld(l) {
		c.hints.long.add(l, n)
	}
	if l.Retaken() {
		c.hints.retaken.add(l, n)
	}
}

// longHeld reports whether a lock is stuck, and it is not known whether it blocks clients.
func longHeld(l *inspect.Lock) bool { return l.Has(inspect.Stuck) && !l.Waiters.Known }

// Likely counts the locks that are [inspect.Lock.LikelyAwaited].
func (c Census) Likely() int { return c.hints.likely.n }

// AllVisible reports whether it is known of every lock that no client waits long for it,
// and no holds may overlap.
func (c Census) AllVisible() bool {
	return c.Awaited == nil && c.hints.hidden+c.hints.likely.n+c.hints.retaken.n == 0
}

// HiddenWaiters says of how many locks the waiters are not visible, "" if of none.
func (c Census) HiddenWaiters() text.Safe {
	return when(c.hints.hidden > 0, "waiters unknown for "+when(c.hints.hidden < c.Locks, text.Count(c.hints.hidden)+" of ")+Plural(c.Locks, "lock", "locks"))
}

// some names the oldest lock of a sample, and counts the others.
func (b Briefing) some(s sample) text.Safe {
	return b.Fitter().TruncateMiddle(b.Key(s.oldest.ID.Key), 36) + when(s.n > 1, " and "+text.Count(s.n-1)+" more")
}

// qualify adds the hints to the brief of a deployment. If the brief says that there is no
// trouble, the strongest hint takes the place of that claim.
func (b Briefing) qualify(r *Brief, c Census) {
	calm := r.Head.Label == noProblems
	lead := func(head Fact, do text.Safe) {
		r.Head, r.Do.Text, calm = head, do, false
	}
	var facts []Fact
	details := " Press " + b.choose("↓", "j") + " for details."
	if calm && c.Awaited != nil {
		since := when(!c.WaitingSince.IsZero(), Coarse(b.Now, c.WaitingSince))
		lead(Fact{Label: "WAITING", Text: ClientsWait(c.Waiting, since)}, "Check that "+b.suspect(c.Awaited)+" is making progress."+details)
	}
	if s := c.hints.likely; s.n > 0 && calm {
		lead(Fact{Label: "WAITERS", Lead: b.some(s), Text: Verb(s.n, "is", "are") + " being polled; clients are likely waiting"},
			"Check that "+b.suspect(s.oldest)+" is making progress."+details)
	} else if s.n > 0 {
		facts = append(facts, Fact{Label: "waiters", Text: "likely on " + b.some(s)})
	}
	if s := c.hints.retaken; s.n > 0 {
		f := Fact{Label: "warning", Text: b.some(s) + Verb(s.n, " was", " were") + " reacquired with no release seen: an earlier holder may still be running"}
		if calm {
			lead(Fact{Label: Retaken, Text: f.Text}, "Check that the earlier holder has stopped."+details)
		} else {
			facts = append(facts, f)
		}
	}
	hidden := c.HiddenWaiters()
	if hidden != "" && r.Head.Label == noProblems {
		r.Head = Fact{Label: NoAlarm, Text: hidden}
		r.Do.Text, r.Do.Short = hangAdvice+" Contended and long-held locks are listed first.", hangAdvice
		hidden = ""
	}
	if s := c.hints.long; s.n > 0 {
		facts = append(facts, Fact{Label: "longest", Text: b.Fitter().TruncateMiddle(b.Key(s.oldest.ID.Key), 30) + " held for " + b.HeldSteady(s.oldest, b.Now) +
			when(s.n > 1, "; is:stuck lists all "+text.Count(s.n)), Short: b.some(s)})
	}
	if hidden != "" {
		facts = append(facts, Fact{Label: "note", Text: hidden})
	}
	switch {
	case r.Head.Label == "WAITERS", r.Head.Label == Retaken, r.Head.Label == NoAlarm:
		r.Facts = append(facts, r.Facts...)
	case !QuorumLost(b.Snapshot.Target):
		r.Facts = append(r.Facts, facts...)
	}
}

func (b Briefing) doNothing() text.Safe {
	return "No action needed. Press " + b.choose("↓", "j") + " to view a lock's details."
}

// UnrecordedWaiters says what is known about the waiters of a lock that records none.
// It is "" if their number is known.
func UnrecordedWaiters(l *inspect.Lock) text.Safe {
	switch {
	case l.LikelyAwaited():
		return "likely (the key is being polled)"
	case !l.Waiters.Known:
		return "unknown"
	}
	return ""
}
