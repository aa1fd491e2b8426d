package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// NodeQueue is the queue that one node has of a free lock.
type NodeQueue struct {
	dialect.Queue
	// Clock is the node's. Waiters write their own time, to which the node's is likely
	// nearer than that of the machine where a person looks.
	Clock evidence.ClockReading
}

// Reserved returns a free lock with its waiters and the finding "reserved" if the queues
// leave a newcomer no quorum, and else the lock itself.
func Reserved(l *Lock, queues []NodeQueue, now time.Time) *Lock {
	var turn dialect.Queue
	var then time.Time
	open := 0
	for _, c := range l.Copies {
		if c.Answer == AnswerFree {
			open++
		}
	}
	for _, q := range queues {
		there := now
		if q.Clock.Known {
			there = now.Add(q.Clock.Offset())
		}
		if at := nextInLine(q.Waiters, there); at >= 0 {
			turn = dialect.Queue{Library: q.Library, Length: q.Length - at, Waiters: q.Waiters[at:]}
			then = there
			open--
		}
	}

	if len(turn.Waiters) == 0 || open >= l.Votes.Need {
		return l
	}

	out := *l
	out.Library = turn.Library
	out.Kind = dialect.Fair
	out.Waiters = evidence.Known(turn.Length)
	out.WaiterList = turn.Waiters
	out.Findings = append([]Finding{reservation(turn, then)}, l.Findings...)
	return &out
}

// nextInLine is the place of the first waiter whose time is not over, -1 if there is none.
// The next acquire drops the waiters before that place.
func nextInLine(queue []dialect.Waiter, now time.Time) int {
	return slices.IndexFunc(queue, func(w dialect.Waiter) bool { return w.Until.IsZero() || w.Until.After(now) })
}

// reservation says whose turn it is and until when.
func reservation(q dialect.Queue, now time.Time) Finding {
	first, last := q.Waiters[0], q.Waiters[len(q.Waiters)-1]
	until := "an unknown time"
	if !first.Until.IsZero() {
		until = fmt.Sprintf("%s UTC (in %s)",
			first.Until.UTC().Format(time.DateTime), timetext.Rounded(first.Until.Sub(now)))
	}
	text := fmt.Sprintf("Only %s, the first in the queue, can acquire this fair lock until %s.",
		cmp.Or(first.Owner, dialect.Quote(clip(first.Token))), until)
	if behind := q.Length - 1; behind > 0 {
		text += fmt.Sprintf(" %d more %s queued behind it", behind, plural(behind, "is", "are"))
		if q.Length == len(q.Waiters) && last.Until.After(first.Until) && last.Until.After(now) {
			text += "; if all are dead, a new client must wait " + timetext.Rounded(last.Until.Sub(now))
		}
		text += "."
	}
	return Finding{
		ID: evidence.FindingReserved, Severity: Medium, Text: text,
		Advice: "If no client gets the lock, the waiters ahead may be dead. There is nothing to release, and dlock never removes a waiter.",
	}
}
