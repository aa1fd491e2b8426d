package lockdesc

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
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
	// Likely counts the traced clients that seem to wait, while none is confirmed.
	Likely int
	// Since is when the longest wait began, or zero if the library does not record that.
	Since time.Time
	// TracedAt is when a trace counted them, which makes Count a lower bound. It is zero for a queue.
	TracedAt time.Time
	// Refused counts the attempts that have failed during this hold.
	Refused int

	atLeast, processes bool
}

// WaitersOf returns the waiters of a lock.
func WaitersOf(l *inspect.Lock) Waiters {
	w := Waiters{Refused: l.RefusedAttempts(), processes: l.WaitersAreProcesses}
	if l.TraceResult != nil {
		w.Likely = l.Demand().LikelyWaiters
	}
	switch {
	case l.Waiters.Value > 0 && IsUnverifiable(l):
		w.Waiting = WaitersOutdated
	case l.WaitersAreTraced():
		w.TracedAt = l.TraceResult.At
		w.atLeast = true
		fallthrough
	case l.Waiters.Value > 0:
		w.Waiting = WaitersCounted
		w.Count = l.Waiters.Value
		w.Since = l.WaitingSince()
	case l.LikelyAwaited(), w.Likely > 0:
		w.Waiting = WaitersLikely
	case l.TracedWithoutWaiters() && w.Refused > 0, l.Waiters.Known && l.Demand().Recent:
		w.Waiting = WaitersGaveUp
	case l.Waiters.Known, l.TracedWithoutWaiters():
		w.Waiting = NoWaiters
	}
	return w
}

// AreKnown reports whether there is current evidence for or against waiters.
func (w Waiters) AreKnown() bool { return w.Waiting >= NoWaiters }

// Rank orders locks by their waiters, the most wanted first. Unknown is not none, so it comes before that.
func (w Waiters) Rank() int {
	switch w.Waiting {
	case WaitersCounted:
		return -w.Count
	case WaitersLikely:
		return 1
	case WaitersGaveUp:
		return 2
	case NoWaiters:
		return 4
	}
	return 3
}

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
	case w.Waiting == WaitersCounted:
		return w.Counted()
	case w.Refused > 0:
		return text.Count(w.Refused) + " attempt" + onlyIf(w.Refused != 1, "s") + " refused"
	case w.Waiting == WaitersLikely:
		return "likely (the key is being polled)"
	case w.Waiting == WaitersGaveUp:
		return "none now; the last one gave up"
	case w.Waiting == NoWaiters:
		return "none"
	}
	return "unknown"
}

// Amount is their number without a noun: "3", "at least 3" or "3 likely".
func (w Waiters) Amount() text.Safe {
	if w.Waiting == WaitersLikely {
		return onlyIf(w.Likely > 0, number(w.Likely)+" ") + "likely"
	}
	return onlyIf(w.atLeast, "at least ") + text.Count(w.Count)
}

// Counted is their count with its noun: "at least 3 waiters" or "2 processes waiting".
func (w Waiters) Counted() text.Safe {
	if w.processes {
		return text.Count(w.Count) + " process" + onlyIf(w.Count != 1, "es") + " waiting"
	}
	return onlyIf(w.atLeast, "at least ") + text.Count(w.Count) + " waiter" + onlyIf(w.Count != 1, "s")
}

// Queue is [Waiters.Counted] with the longest wait: "6 clients waiting, longest 12m04s".
func (w Waiters) Queue(now time.Time) text.Safe {
	if w.processes {
		return w.Counted()
	}
	longest := onlyIf(!w.Since.IsZero(), text.Seconds(now.Sub(w.Since)))
	return onlyIf(w.atLeast, "at least ") + ClientsWait(w.Count, longest)
}

// ClientsWait counts the waiters of one or more locks, with the longest wait unless that is "".
func ClientsWait(n int, longest text.Safe) text.Safe {
	if n == 1 {
		return "1 client waiting" + onlyIf(longest != "", " for "+longest)
	}
	return text.Count(n) + " clients waiting" + onlyIf(longest != "", ", longest "+longest)
}
