package lockdesc

import (
	"time"

	"dlock/inspect"
	"dlock/ui/text"
)

// Waiting is what the evidence shows of a lock's waiters.
type Waiting uint8

// The kinds of evidence.
const (
	WaitersUnknown  Waiting = iota
	WaitersOutdated         // there were some, but no node can be read now
	NoWaiters
	WaitersGaveUp // none waits now, but this hold has kept a client out
	WaitersLikely
	WaitersCounted
)

// Waiters are the clients that want a lock.
type Waiters struct {
	Waiting Waiting
	// Count is zero unless they are counted.
	Count int
	// TracedAt is when a trace counted them, which makes Count a lower bound. It is zero for a queue.
	TracedAt time.Time
	// Refused counts the attempts that have failed during this hold.
	Refused int

	atLeast, processes bool
}

// WaitersOf returns the waiters of a lock.
func WaitersOf(l *inspect.Lock) Waiters {
	w := Waiters{Refused: l.RefusedAttempts(), processes: l.WaitersAreProcesses}
	switch {
	case l.Waiters.Value > 0 && IsUnverifiable(l):
		w.Waiting = WaitersOutdated
	case l.WaitersHeard():
		w.TracedAt = l.Heard.At
		w.atLeast = true
		fallthrough
	case l.Waiters.Value > 0:
		w.Waiting = WaitersCounted
		w.Count = l.Waiters.Value
	case l.LikelyAwaited(), l.Heard != nil && l.Demand().LikelyWaiters > 0:
		w.Waiting = WaitersLikely
	case l.TracedWithoutWaiters() && w.Refused > 0:
		w.Waiting = WaitersGaveUp
	case l.Waiters.Known, l.TracedWithoutWaiters():
		w.Waiting = NoWaiters
	}
	return w
}

// AreKnown reports whether there is current evidence for or against waiters.
func (w Waiters) AreKnown() bool { return w.Waiting >= NoWaiters }

// Cell is the waiters for a table.
func (w Waiters) Cell(f Format) text.Safe {
	switch w.Waiting {
	case WaitersCounted:
		return onlyIf(w.atLeast, f.atLeast()) + text.Count(w.Count)
	case WaitersLikely:
		return "likely"
	case WaitersGaveUp:
		return "gave up"
	case NoWaiters:
		return "none"
	}
	return "?"
}

// Text follows the label "waiters".
func (w Waiters) Text() text.Safe {
	switch {
	case w.Waiting == WaitersCounted && w.processes:
		return text.Count(w.Count) + " process" + onlyIf(w.Count != 1, "es") + " waiting"
	case w.Waiting == WaitersCounted:
		return onlyIf(w.atLeast, "at least ") + text.Count(w.Count) + " waiter" + onlyIf(w.Count != 1, "s")
	case w.Refused > 0:
		return text.Count(w.Refused) + " attempt" + onlyIf(w.Refused != 1, "s") + " refused"
	case w.Waiting == WaitersLikely:
		return "likely (the key is being polled)"
	case w.Waiting == NoWaiters:
		return "none"
	}
	return "unknown"
}
