package lanes

import (
	"time"

	"dlock/inspect/timeorder"
	"dlock/ui/internal/text"
)

// Chart is what is known of one lock over time. Only Now is required, and no list needs an order.
type Chart struct {
	// Name labels the lock's lane in an [Overview].
	Name text.Safe
	// Now is the right end of the time axis. Dated labels it with the time of day instead of "now".
	Now   time.Time
	Dated bool
	// MinSpan is the least length of the time axis.
	MinSpan time.Duration
	// Observed has the periods in which the lock was watched. All other time is drawn as unknown, except within a hold.
	Observed []Period
	// PollInterval is set if holds that are shorter than it may be missing from observed time.
	PollInterval time.Duration

	Holds []Hold
	// Busy has the periods in which the lock changed hands too often for its holds to be listed.
	Busy []Period
	// Overlaps has the times with two holders at once. Those that follow from Hold.WorkedUntil need not be listed.
	Overlaps []Overlap
	// Shared says that the lock admits several holders, so that holds at the same time are no problem.
	Shared bool
	// Undecided says why the lock has no known holder now, although nodes store a token for it.
	Undecided text.Safe

	Waits []Wait
	// Queue has counts of all waiters, some of which may be in Waits too. The greater number is shown.
	Queue    []Wait
	Refusals []Refusal
	// Congested says that the waits are a problem, as in a convoy or behind a hung holder.
	Congested bool
	// WaitsUnknown says that clients may wait without showing in Waits or Queue.
	WaitsUnknown bool

	Outages  []Outage
	NoQuorum []Period
}

// Period is a stretch of time. A zero To means that it still lasts.
type Period struct{ From, To time.Time }

// Ending is how a hold ended.
type Ending uint8

// The endings.
const (
	StillHeld Ending = iota
	Released
	HandedOver        // the next holder was seen, and not the end of this hold
	Expired           // nothing shows whether that was intended
	ExpiredUnreleased // it was meant to be released: its holder crashed, or took too long
	Deleted           // by another client
	Forced            // an operator released it with dlock
	Lost              // in a restart, failover, flush or eviction
	Unknown           // the end was not observed, and Hold.To is the latest time for it

	continued // on another row
)

// Hold is one acquisition.
type Hold struct {
	// Period lasts until the key lost the token.
	Period
	// Holder names the lane. Holds without one share a lane, so never pass a token that is used only once.
	Holder text.Safe
	// Addr is the traced connection whose host is Holder, or "". TokenHash is "" if the token is unknown.
	Addr, TokenHash string
	// Tag is a short ASCII name of the holder, such as w4. A lane with several holders shows it within the hold.
	Tag text.Safe
	// Series picks the holder's colour, from 1 on. Leave it zero unless clients have colours elsewhere on the screen.
	// A negative one picks a colour that only tells the hold from its neighbours.
	Series int
	// StartUnseen says that the hold may have begun before From.
	StartUnseen bool
	// EndUnseen says that it may have ended before To, in time that was not observed.
	EndUnseen bool
	Ending    Ending
	// Problem is a word for what is wrong with the hold, such as "overdue". It colours the hold.
	Problem  text.Safe
	Renewals []time.Time
	// Pauses are the times in which the holder's process was stopped.
	Pauses []Period

	// WorkedUntil is set if the holder went on after To. It is Chart.Now while that lasts.
	WorkedUntil time.Time
	// Afterwards is how that work ended.
	Afterwards Afterwards

	// leastCells overrules [Hold.barCells] unless it is zero.
	leastCells int
}

// Afterwards is how work ended that went on without the lock.
type Afterwards uint8

// The outcomes of such work. Zero is none, or not yet.
const (
	LateRelease   Afterwards = iota + 1
	StaleWrite               // the storage accepted a write
	RejectedWrite            // the storage refused it, as with a fencing token
)

// Overlap is a time in which two clients acted as the holder. Possible says that this is not confirmed.
type Overlap struct {
	Period
	Possible bool
}

// Wait is a time in which clients waited for the lock. The counts of simultaneous waits are added.
type Wait struct {
	Period
	// Holder also puts the wait on that client's lane, if it has one.
	Holder text.Safe
	Addr   string // see [Hold]
	// Count is a lower bound of the clients. It is zero if waiters are only likely.
	Count int
}

// Refusal is a number of failed attempts to acquire the lock, from the first to the last.
type Refusal struct {
	Period
	Count int
}

// Outage is a time in which a node was unreachable.
type Outage struct {
	Period
	Node text.Safe
	// StartUnseen says that the node was not seen to reply before From.
	StartUnseen bool
}

// end is To, or now for a period that still lasts.
func (p Period) end(now time.Time) time.Time {
	if p.To.IsZero() {
		return now
	}
	return p.To
}

// activeUntil is until when the client acted as the holder.
func (h *Hold) activeUntil(now time.Time) time.Time {
	return timeorder.Later(h.end(now), h.WorkedUntil)
}

// endIsKnown reports whether the hold is known to have lasted until To.
func (h *Hold) endIsKnown() bool { return h.Ending != Unknown && !h.EndUnseen }

// onlyEndKnown reports whether nothing is known of the hold's length, so that it must not be drawn as a short one.
func (h *Hold) onlyEndKnown() bool { return h.StartUnseen && h.From.Equal(h.To) }

func (h *Hold) workedOn() bool { return !h.To.IsZero() && h.WorkedUntil.After(h.To) }

// alarming reports whether the hold is one that the reader came to see.
func (h *Hold) alarming() bool {
	return h.Problem != "" || h.workedOn() || h.Ending == ExpiredUnreleased || h.Ending == Lost
}

// overlaps adds the times at which a client still worked while another had the lock.
func (c *Chart) overlaps() []Overlap {
	all := append([]Overlap(nil), c.Overlaps...)
	for i := range c.Holds {
		late := &c.Holds[i]
		if c.Shared || !late.workedOn() {
			continue
		}
		for j := range c.Holds {
			other := &c.Holds[j]
			both := Period{timeorder.Later(late.To, other.From), timeorder.Earlier(late.WorkedUntil, other.activeUntil(c.Now))}
			if !other.endIsKnown() { // only its start is certain
				both.To = timeorder.Earlier(both.To, other.From.Add(time.Nanosecond))
			}
			if j != i && both.From.Before(both.To) {
				all = append(all, Overlap{Period: both})
			}
		}
	}
	return all
}
