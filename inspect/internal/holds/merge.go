package holds

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect/timeorder"
)

// This file merges the traced holds of a lock with the polled ones. A trace has gaps, follows one node
// and sees no replies. It may therefore list one hold in pieces, end it too early, or take a failed
// attempt for an acquisition. Polling has read the token itself.

// Sighting is a hold that polling has seen. LastRead is a time at which its token was still stored, or zero.
type Sighting struct {
	Hold
	LastRead time.Time
}

// Polling is what polling knows of one lock.
type Polling struct {
	Sightings []Sighting
	// Stored has the token hashes of its present holders, and HeldSince is the start of the present hold, or zero.
	Stored    []string
	HeldSince time.Time
	// At is a time before which any hold that still lasts was read. It is zero without polling.
	At time.Time
	// Shared says that it may have several holders, and Redlock that a quorum needs several nodes.
	Shared, Redlock bool
}

// Merger is one hold, with the indexes of its observations. Each is -1 if there is none.
type Merger struct {
	Hold
	// Polled is its last sighting. Its ending is that of the traced hold EndTraced or of the sighting EndPolled.
	Polled, EndTraced, EndPolled int
}

// Merge returns the traced holds without what polling refutes and with what it adds, and then those
// that only polling has seen.
func Merge(traced []Hold, p Polling) []Merger {
	all := make([]Merger, len(traced))
	for i, h := range traced {
		all[i] = Merger{Hold: h, Polled: -1, EndTraced: i, EndPolled: -1}
		if p.neverSaw(h) {
			all[i].End = h.Start
			all[i].Ending = Unknown
			all[i].EndTraced = -1
		}
	}

	for n := range p.Sightings {
		all = p.corrected(all, n)
	}

	corrected := make([]Hold, len(all))
	for i := range all {
		corrected[i] = all[i].Hold
	}
	for n, s := range p.Sightings {
		i := slices.IndexFunc(all[:len(corrected)], func(m Merger) bool { return m.Polled == n })
		if i >= 0 { // the last of several holds in this sighting, whose start is that of the first
			s.Start = all[i].Start
		} else {
			i = Match(corrected, s.Hold)
		}
		if i < 0 || all[i].precedes(&s) {
			all = append(all, Merger{Hold: s.Hold, Polled: n, EndTraced: -1, EndPolled: n})
			continue
		}
		m := &all[i]
		if !m.Ended() {
			m.EndTraced = -1
			m.EndPolled = n
		}
		m.Hold = m.completed(s.Hold)
		m.Polled = n
	}
	return all
}

// precedes reports whether a sighting is of a later hold, and not a late poll of this one. A value may be stored again
// or outlast a release, and a trace may show one poll's hold to be several.
func (m *Merger) precedes(s *Sighting) bool {
	readAfterEnd := m.Ended() && s.LastRead.After(m.End)
	endedBefore := !m.End.IsZero() && m.End.Before(s.Start)
	return endedBefore && (m.Polled >= 0 || readAfterEnd)
}

// neverSaw reports whether a hold was running at a trace's last sample, and polling has not found it
// since. It has then ended soon after.
func (p *Polling) neverSaw(h Hold) bool {
	seen := slices.ContainsFunc(p.Sightings, func(s Sighting) bool {
		return s.mayHaveToken(h) && (s.End.IsZero() || s.End.After(h.Start))
	})
	stored := !h.Constant && slices.Contains(p.Stored, h.TokenHash)
	wasRunning := h.Ending == StillHeld && h.Start.Before(p.At)
	return wasRunning && !seen && !stored
}

// correction applies one sighting to the traced holds of its lock.
type correction struct {
	*Sighting
	lock *Polling
	out  []Merger
	// last is the index in out of the latest piece of the polled hold, or -1.
	last int
	// reacquired says that the trace has shown the token to be stored more than once while polling saw one hold.
	reacquired bool
}

// corrected applies the sighting with the index n. If that turns out to be several holds, it sets
// Polled of the last one.
func (p *Polling) corrected(traced []Merger, n int) []Merger {
	// It works in place, since the live view merges for each frame.
	c := correction{Sighting: &p.Sightings[n], lock: p, out: traced[:0], last: -1}
	for _, h := range traced {
		wasPolled := func(other Sighting) bool { return other.TokenHash == h.TokenHash && other.overlaps(h.Hold) }
		switch {
		case c.includes(h.Hold):
			c.addPiece(h)
		case p.Shared || !c.storedAt(h.Start) || slices.ContainsFunc(p.Sightings, wasPolled):
			c.out = append(c.out, h)
		default:
			c.addRival(h)
		}
	}
	c.correctEnd()
	if c.reacquired && c.includes(c.out[c.last].Hold) {
		c.out[c.last].Polled = n
	}
	return c.out
}

func (s *Sighting) overlaps(h Hold) bool {
	beganBeforeEnd := s.End.IsZero() || h.Start.Before(s.End)
	endedAfterStart := h.End.IsZero() || !h.End.Before(s.Start)
	return beganBeforeEnd && endedAfterStart
}

// storedAt reports whether polling has read the token both before and after a time.
func (s *Sighting) storedAt(at time.Time) bool { return at.After(s.Start) && at.Before(s.LastRead) }

func (s *Sighting) mayHaveToken(h Hold) bool {
	return s.TokenHash == h.TokenHash || s.TokenHash == "" || h.TokenHash == ""
}

// ambiguous reports whether several clients may store the value of a traced hold, as far as polling can read it.
func (s *Sighting) ambiguous(h Hold) bool {
	return s.TokenHash == "" || h.Constant && h.TokenHash != ""
}

// includes reports whether a traced hold is a piece of the polled one.
func (s *Sighting) includes(h Hold) bool {
	// A poll sees an end late, so an acquisition after the last read may be that of the next hold.
	mayBeOtherHold := s.ambiguous(h) || h.StartSeen && !s.End.IsZero()
	mayBeNext := h.Start.After(s.LastRead) && mayBeOtherHold
	return s.mayHaveToken(h) && s.overlaps(h) && !mayBeNext
}

// endIsProven reports whether the trace has seen a hold end. It only infers the expiry of a unique
// token from the lack of a renewal.
func (s *Sighting) endIsProven(h Hold) bool {
	if h.Ending == Expired {
		return s.ambiguous(h) || !h.LateRelease.IsZero()
	}
	return h.Ended()
}

// refutesStart reports whether polling has seen the hold before the trace saw it acquired, as when a leader
// sends SET NX before each renewal.
func (c *correction) refutesStart(h Hold) bool {
	if c.ambiguous(h) { // only the lock's age tells one hold of the value from the next
		afterPresentStart := !c.lock.HeldSince.IsZero() && h.Start.After(c.lock.HeldSince)
		return c.End.IsZero() && afterPresentStart && !c.endIsProven(h)
	}
	return h.Start.After(c.Start)
}

func (c *correction) addPiece(h Merger) {
	onlyPollingSawStart := c.StartSeen && !h.StartSeen
	switch {
	case c.last >= 0 && c.continues(c.out[c.last].Hold, h.Hold):
		first := &c.out[c.last]
		h.Start = first.Start
		h.StartSeen = first.StartSeen
		h.Addr = cmp.Or(h.Addr, first.Addr)
		*first = h
		return
	case c.last >= 0:
		c.reacquired = true
	case c.refutesStart(h.Hold):
		h.StartSeen = false
	case c.lock.Redlock && onlyPollingSawStart && c.Start.Sub(h.Start) > 2*PollDelay:
		// The traced node stored the token before a quorum did.
		h.Start = c.Start
		h.StartSeen = true
	}
	c.last = len(c.out)
	c.out = append(c.out, h)
}

// continues reports whether a piece is the same hold as the piece before it.
func (c *correction) continues(before, h Hold) bool {
	if c.endIsProven(before) || h.StartSeen && !c.refutesStart(h) {
		return false
	}
	otherHost := before.Addr != "" && h.Addr != "" && hostOf(before.Addr) != hostOf(h.Addr)
	return !c.ambiguous(h) || !otherHost
}

func hostOf(addr string) string { return addr[:strings.LastIndexByte(addr, ':')+1] }

// addRival takes a traced hold of another token from the time of the polled one. That was a failed attempt, unless
// it fell between two polls. Of several nodes, the traced one may grant what the quorum does not.
func (c *correction) addRival(h Merger) {
	afterRelease := c.last >= 0 && c.endIsProven(c.out[c.last].Hold)
	complete := h.StartSeen && h.Ending == Released && !c.lock.Redlock
	if afterRelease || complete {
		c.last = len(c.out)
		c.reacquired = true
		c.out = append(c.out, h)
	}
}

// correctEnd makes the holds last for as long as polling has read the token.
func (c *correction) correctEnd() {
	if c.last < 0 {
		return
	}
	h := &c.out[c.last]
	rest := Merger{
		Hold:   Hold{TokenHash: c.TokenHash, Constant: h.Constant, End: c.End},
		Polled: -1, EndTraced: -1, EndPolled: -1,
	}
	if !c.End.IsZero() { // Merge adds the polled ending
		rest.Ending = Unknown
	}
	isRival := !c.includes(h.Hold)
	mayBeStoredAgain := c.reacquired || c.ambiguous(h.Hold)
	switch {
	case !isRival && h.Ending == Unknown && c.End.IsZero():
		h.End = rest.End
		h.Ending = rest.Ending
		h.EndTraced = -1
	case h.End.IsZero() || !h.End.Before(c.LastRead):
	case isRival || c.endIsProven(h.Hold) && mayBeStoredAgain: // it was acquired again between two samples
		rest.Start = h.End
		if c.End.IsZero() {
			rest.Start = timeorder.Later(h.End, c.lock.HeldSince)
		}
		c.last++
		c.reacquired = true
		c.out = slices.Insert(c.out, c.last, rest)
	default:
		h.End = rest.End
		h.Ending = rest.Ending
		h.LateRelease = time.Time{}
		h.EndTraced = -1
	}
}
