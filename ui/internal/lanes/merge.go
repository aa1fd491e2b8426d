package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

// This file corrects a trace by polling. A trace has gaps, follows one node and sees no replies. It may therefore list
// one hold in pieces, end it too early, or take a failed attempt for an acquisition. Polling has read the token itself.

// correction applies one polled hold to the traced holds of its lock.
type correction struct {
	*sighting
	lock *inspect.Lock
	out  []inspect.TracedHold
	// last is the index in out of the latest piece of the polled hold, or -1.
	last int
	// reacquired says that the trace has shown the token to be stored more than once while polling saw one hold.
	reacquired bool
}

// corrected returns the traced holds without what polling refutes.
func corrected(traced []inspect.TracedHold, polled []sighting, l *inspect.Lock) []inspect.TracedHold {
	for i := 0; i < len(polled) && len(traced) > 0; i++ {
		c := correction{sighting: &polled[i], lock: l, last: -1}
		for _, h := range traced {
			wasPolled := func(p sighting) bool { return p.tokenHash == h.TokenHash && p.overlaps(h) }
			switch {
			case c.includes(h):
				c.addPiece(h)
			case l.Shared || !c.storedAt(h.Start) || slices.ContainsFunc(polled, wasPolled):
				c.out = append(c.out, h)
			default:
				c.addRival(h)
			}
		}
		c.correctEnd()
		traced = c.out
	}
	return traced
}

func (s *sighting) overlaps(h inspect.TracedHold) bool {
	return (s.To.IsZero() || h.Start.Before(s.To)) && (h.End.IsZero() || !h.End.Before(s.From))
}

// storedAt reports whether polling has read the token both before and after a time.
func (s *sighting) storedAt(at time.Time) bool { return at.After(s.From) && at.Before(s.lastRead) }

// ambiguous reports whether several clients may store the value of a traced hold, as far as polling can read it.
func (s *sighting) ambiguous(h inspect.TracedHold) bool {
	return s.tokenHash == "" || h.Constant && h.TokenHash != ""
}

// includes reports whether a traced hold is a piece of the polled one.
func (s *sighting) includes(h inspect.TracedHold) bool {
	sameToken := s.tokenHash == h.TokenHash || s.tokenHash == "" || h.TokenHash == ""
	// A poll sees an end late, so an acquisition after the last read may be that of the next hold.
	mayBeNext := h.Start.After(s.lastRead) && (s.ambiguous(h) || h.StartSeen && !s.To.IsZero())
	return sameToken && s.overlaps(h) && !mayBeNext
}

// refutesStart reports whether polling has seen the hold before the trace saw it acquired, as when a leader
// sends SET NX before each renewal.
func (c *correction) refutesStart(h inspect.TracedHold) bool {
	if c.ambiguous(h) { // only the lock's age tells one hold of the value from the next
		return c.To.IsZero() && !c.lock.HeldSince.IsZero() && h.Start.After(c.lock.HeldSince) && !c.endIsProven(h)
	}
	return h.Start.After(c.From)
}

// endIsProven reports whether the trace has seen a hold end. It only infers the expiry of a unique token from the lack of a renewal.
func (c *correction) endIsProven(h inspect.TracedHold) bool {
	if h.Ending == trace.Expired {
		return c.ambiguous(h) || !h.LateRelease.IsZero()
	}
	return h.Ending != trace.StillHeld && h.Ending != trace.Unknown
}

func (c *correction) addPiece(h inspect.TracedHold) {
	switch {
	case c.last >= 0 && c.continues(c.out[c.last], h):
		first := &c.out[c.last]
		h.Start, h.StartSeen, h.Addr = first.Start, first.StartSeen, cmp.Or(h.Addr, first.Addr)
		*first = h
		return
	case c.last >= 0:
		c.reacquired = true
	case !c.reacquired && c.refutesStart(h):
		h.StartSeen = false
	}
	c.last, c.out = len(c.out), append(c.out, h)
}

// continues reports whether a piece is the same hold as the piece before it.
func (c *correction) continues(before, h inspect.TracedHold) bool {
	if c.endIsProven(before) || h.StartSeen && !c.refutesStart(h) {
		return false
	}
	otherHost := before.Addr != "" && h.Addr != "" && hostOf(before.Addr) != hostOf(h.Addr)
	return !c.ambiguous(h) || !otherHost
}

// addRival takes a traced hold of another token from the time of the polled one. That was a failed attempt, unless
// it fell between two polls. Of several nodes, the traced one may grant what the quorum does not.
func (c *correction) addRival(h inspect.TracedHold) {
	afterRelease := c.last >= 0 && c.endIsProven(c.out[c.last])
	complete := h.StartSeen && h.Ending == trace.Released && c.lock.Votes.Need < 2
	if afterRelease || complete {
		c.last, c.reacquired, c.out = len(c.out), true, append(c.out, h)
	}
}

// correctEnd makes the holds last for as long as polling has read the token.
func (c *correction) correctEnd() {
	if c.last < 0 {
		return
	}
	h := &c.out[c.last]
	rest := inspect.TracedHold{TokenHash: c.tokenHash, Constant: h.Constant, End: c.To}
	if !c.To.IsZero() { // Hold.complete adds the polled ending
		rest.Ending = trace.Unknown
	}
	isRival := !c.includes(*h)
	switch {
	case !isRival && h.Ending == trace.Unknown && c.To.IsZero():
		h.End, h.Ending = rest.End, rest.Ending
	case h.End.IsZero() || !h.End.Before(c.lastRead):
	case isRival || c.endIsProven(*h) && (c.reacquired || c.ambiguous(*h)): // it was acquired again between two samples
		rest.Start = h.End
		if c.To.IsZero() {
			rest.Start = later(h.End, c.lock.HeldSince)
		}
		c.out = slices.Insert(c.out, c.last+1, rest)
	default:
		h.End, h.Ending, h.Unreleased, h.ByDesign, h.LateRelease = rest.End, rest.Ending, false, false, time.Time{}
	}
}
