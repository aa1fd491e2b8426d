package lanes

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/timeorder"
	"dlock/inspect/trace"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// FromSnapshot returns the chart of a polled lock, from its events, the nodes' events and what a trace has added.
// It keeps no state, and is cheap enough to call for one lock in each frame. since is when polling began.
func FromSnapshot(s *inspect.Snapshot, l *inspect.Lock, since, now time.Time) Chart {
	return Found{}.Chart(s, l, nil, since, now)
}

// Chart is [FromSnapshot] with what is remembered of the lock. hot may be nil.
func (f Found) Chart(s *inspect.Snapshot, l *inspect.Lock, hot *HotEnds, since, now time.Time) Chart {
	// Shorter spans would suggest times that polling cannot give.
	const minSpan = 30 * time.Second
	const minPolls = 10
	c := Chart{
		Name:         text.Clean(l.ID.Key),
		Now:          now,
		MinSpan:      max(minSpan, minPolls*s.Interval),
		PollInterval: max(s.Interval, s.Scan.Misses),
	}

	past := readEvents(s, l, hot.of(l.ID), now)
	past.addFound(f, l, now)
	c.Busy = past.busy
	c.WaitsUnknown = l.Traced == nil && hidesWaiters(l)
	c.addTraced(past.holds, s.At.Add(-s.Interval/4), l.Traced, l)
	if l.Hot() && l.Traced != nil { // its holds would all share a few cells
		c.MinSpan = minPolls * s.Interval / 2
	}

	blind := c.addOutages(s, l)
	c.dropMinorityHolds()
	c.dropUngranted(l, &past)
	c.endStaleHolds(l)
	if !l.Shared {
		c.endAtNext()
	}
	c.addVerdict(l)
	c.addPossibleOverlaps(past.retaken)
	c.addWaiters(l, s.At, past.blocking)

	// A scan finds a lock some time after it was acquired, and old events are dropped, so nothing is
	// known before the first evidence.
	first := timeorder.Earlier(s.At, past.first)
	for i := range c.Holds {
		first = timeorder.Earlier(first, c.Holds[i].From)
	}
	c.Observed = []Period{{From: timeorder.Later(since, first)}}
	for _, gap := range slices.Concat(past.unseen, blind, pauses(s, now)) {
		c.unobserve(gap)
	}
	c.addUndecided(l, cmp.Or(past.split, s.At))
	return c
}

// dropUngranted removes from a lock without a quorum what only the trace of one node takes for holds: the tokens that
// are stored now or were found at the start, and the attempts during a split.
func (c *Chart) dropUngranted(l *inspect.Lock, polled *past) {
	hasNoQuorum := l.State == inspect.Partial || l.Disputed() || l.LacksQuorum()
	if !hasNoQuorum || l.Votes.Need < 2 {
		return
	}
	c.Holds = slices.DeleteFunc(c.Holds, func(h Hold) bool {
		hadQuorum := slices.ContainsFunc(polled.holds, func(p observedHold) bool {
			return p.tokenHash == h.TokenHash || p.tokenHash == "" || h.TokenHash == ""
		})
		isStored := slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool {
			return trace.TokenHash(o.Token) == h.TokenHash
		})
		isDuringSplit := l.Disputed() && !l.Hot() && h.From.After(polled.split)
		return !hadQuorum && (isStored || h.StartUnseen || isDuringSplit)
	})
}

// addUndecided marks the time since which tokens are stored without a known quorum. A blank lane would
// say that the lock is free.
func (c *Chart) addUndecided(l *inspect.Lock, since time.Time) {
	if l.Hot() || !l.Disputed() && l.State != inspect.Partial {
		return
	}
	c.Undecided = "no token has a quorum"
	if l.State == inspect.Unknown {
		c.Undecided = "holder unknown"
	}
	c.unobserve(Period{From: since})
}

// captionUndecided writes the reason into the unobserved cells at the right end.
func (c *Chart) captionUndecided(r *row) {
	r.isUndecided = c.Undecided != ""
	first := len(r.cells)
	for first > 0 && r.cells[first-1].symbol == unobserved {
		first--
	}
	r.caption(first, len(r.cells)-1, []symbol{unobserved}, c.Undecided)
}

// enoughEvents are more than the holds that a line can tell apart. Reading more would make each frame
// slower for as long as the view runs.
const enoughEvents = 200

// eventsOf returns the latest events of a lock, with none missing between them. Lock.History is soon full of
// renewals, and may lack the newest event. The snapshot's events are soon full of other locks'.
func eventsOf(s *inspect.Snapshot, l *inspect.Lock) []inspect.Event {
	var older, newer []inspect.Event
	consecutive := s.Events[min(len(s.EventsApart), len(s.Events)):]
	axisStart := s.At.Add(-axisSpans[len(axisSpans)-1])
	for i := range slices.Backward(consecutive) {
		if len(older) >= enoughEvents && older[len(older)-1].At.Before(axisStart) {
			break
		}
		switch e := &consecutive[i]; {
		case e.Key != l.ID.Key:
		case len(l.History) == 0 || e.At.Before(l.History[0].At):
			older = append(older, *e)
		case e.At.After(l.History[len(l.History)-1].At):
			newer = append(newer, *e)
		}
	}
	slices.Reverse(older)
	slices.Reverse(newer)
	return slices.Concat(older, l.History, newer)
}

// endStaleHolds ends the holds that the last sample saw running, if the lock is no longer known to be held.
func (c *Chart) endStaleHolds(l *inspect.Lock) {
	for i := range c.Holds {
		if h := &c.Holds[i]; h.Ending == StillHeld && l.State != inspect.Held {
			h.Ending = Unknown
			h.To = c.Now
			if !l.GoneAt.IsZero() {
				h.To = timeorder.Later(h.From, l.GoneAt)
			}
		}
	}
}

// addPossibleOverlaps marks the acquisitions after which the previous holder may have been at work,
// unless a trace knows better.
func (c *Chart) addPossibleOverlaps(retaken []time.Time) {
	holds := c.sortedHolds()
	for _, at := range retaken {
		for _, h := range slices.Backward(holds) {
			if h.To.IsZero() || h.To.After(at) {
				continue
			}
			// The end of a hold that was possibly evicted is unknown.
			maybeUnreleased := h.Ending == ExpiredUnreleased || h.Ending == Lost || h.Ending == Unknown
			if !h.workedOn() && maybeUnreleased {
				c.Overlaps = append(c.Overlaps, Overlap{Period{at, at}, true})
			}
			break
		}
	}
}

// addWaiters adds those that the lock has now. Few libraries store since when a client waits, so the others show
// from the alarm that the lock blocks them, if there is one, and otherwise only at the right end.
func (c *Chart) addWaiters(l *inspect.Lock, at, blocking time.Time) {
	queue, awaited := QueueOf(l, Period{From: at})
	if !awaited {
		return
	}
	c.Queue = append(c.Queue, queue)
	if !blocking.IsZero() { // their number at that time is unknown
		c.Queue = append(c.Queue, Wait{Period: Period{From: blocking}})
	}
	if len(c.Waits) > 0 { // a trace sees the clients that the library lists
		return
	}
	for _, w := range l.WaiterList {
		if !w.Since.IsZero() {
			name := lockdesc.ClientNamed(w.Owner, "").Series()
			c.Waits = append(c.Waits, Wait{Period: Period{From: w.Since}, Holder: name, Count: 1})
		}
	}
}

// hidesWaiters reports whether only a trace can show a lock's waiters.
func hidesWaiters(l *inspect.Lock) bool { return l.OnRedis() && !l.Waiters.Known }

// QueueOf returns a lock's waiters as an entry of Chart.Queue, and reports whether it has any.
func QueueOf(l *inspect.Lock, during Period) (queue Wait, awaited bool) {
	switch {
	case l.State == inspect.Expired, l.State == inspect.Unknown: // the count is then from an earlier time
		return queue, false
	case l.LikelyAwaited():
		return Wait{Period: during}, true
	}
	return Wait{Period: during, Count: l.Waiters.Value}, l.Waiters.Known && l.Waiters.Value > 0
}

// pauses returns the times in which dlock did not poll.
func pauses(s *inspect.Snapshot, now time.Time) (all []Period) {
	for i := range s.Events {
		if s.Events[i].Kind != inspect.Gap {
			continue
		}
		// The event has no length. The pause began after the event before it, which may have been long before.
		gap := Period{To: s.Events[i].At}
		for j := i - 1; j >= 0 && gap.From.IsZero(); j-- {
			if at := s.Events[j].At; gap.To.Sub(at) > s.Interval {
				gap.From = at
			}
		}
		all = append(all, gap)
	}
	if overdue := s.At.Add(2*s.Interval + time.Second); now.After(overdue) {
		all = append(all, Period{From: s.At.Add(s.Interval)})
	}
	return all
}
