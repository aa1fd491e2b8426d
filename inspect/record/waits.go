package record

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/timeorder"
)

// This file follows each lock's wait queue through a recording, for its [Summary].

// What a summary keeps of waits: a busy lock has thousands.
const (
	waitsKept    = 3
	waitersKept  = 10
	blockersKept = 3
)

// Wait is a time during which the queue of a lock was never seen empty.
type Wait struct {
	Key      string
	From, To time.Time
	// Over is false if a client was still waiting at the end. Cut says that a [Break] began at To.
	Over, Cut bool
	// Most is the largest number of waiters at a time. Processes says that each of them
	// may stand for several threads.
	Most      int
	Processes bool
	// Holders are the holds that blocked the queue longest, longest first. Holds counts all of them.
	Holders []Hold
	Holds   int
	// Waiters are the longest stays in the queue, longest first. Named counts all of them. Ended is Taken for a
	// waiter that got the lock, Released for one that was not seen to, else as in any [Hold].
	Waiters []Hold
	Named   int
}

// queue accumulates a Wait. To is when it was last seen, and Cut says that there was a discontinuity since.
type queue struct {
	Wait
	poll     int
	waiting  map[string]*Hold // by token
	holder   *Hold
	blockers []*Hold // before holder
}

func awaitedOrTraced(l *inspect.Lock) bool { return l.Waiters.Value > 0 || l.TraceResult != nil }

func (m *summing) waits(f *Frame) {
	f.where(awaitedOrTraced, func(l *inspect.Lock) {
		if l.TraceResult != nil {
			m.addTracedClients(l)
		}
		if l.Waiters.Value == 0 || l.WaitersAreTraced() { // a sample does not show when a wait begins or ends
			return
		}
		m.followQueue(l, f.At)
	})

	for key, q := range m.queues {
		if q.poll == m.out.Looks {
			continue
		}
		// Unreachable nodes, or a run that has not read the lock yet, do not show that its queue is empty.
		l := f.find(key)
		unknown := l != nil && l.State == inspect.Unknown
		notReadYet := l == nil && q.Cut && m.early < maxInitialFrames
		if !unknown && !notReadYet {
			m.endWait(q, f.At)
		}
	}
}

// followQueue begins or continues the wait of a lock that has waiters at a time.
func (m *summing) followQueue(l *inspect.Lock, at time.Time) {
	key := l.ID.Key
	q := m.queues[key]
	holder := m.open[key]
	if q != nil && q.Cut && !q.continues(l, holder) {
		m.endWait(q, at)
		q = nil
	}
	if q == nil {
		q = &queue{Wait: Wait{Key: key, From: at}}
		m.queues[key] = q
	}

	q.heldBy(holder)
	q.see(l.WaiterList, holder, at)
	q.poll = m.out.Looks
	q.To = at
	q.Cut = false
	q.Most = max(q.Most, l.Waiters.Value)
	q.Processes = l.WaitersAreProcesses
}

func (q *queue) continues(l *inspect.Lock, holder *Hold) bool {
	if len(l.WaiterList) == 0 {
		return holder == q.holder
	}
	return slices.ContainsFunc(l.WaiterList, func(w dialect.Waiter) bool { return q.waiting[w.Token] != nil })
}

func (q *queue) heldBy(h *Hold) {
	if h == q.holder {
		return
	}
	if q.holder != nil && !slices.Contains(q.blockers, q.holder) {
		q.Holds++
		q.blockers = longest(append(q.blockers, q.holder), blockersKept, func(h *Hold) time.Duration {
			to := q.To
			if h.Ended != "" && h.To.Before(to) {
				to = h.To
			}
			return to.Sub(timeorder.Later(h.From, q.From))
		})
	}
	q.holder = h
}

// see records the waiters that are in the queue at a time.
func (q *queue) see(list []dialect.Waiter, holder *Hold, at time.Time) {
	now := make(map[string]*Hold, len(list))
	for _, w := range list {
		stay := cmp.Or(q.waiting[w.Token], now[w.Token])
		if stay == nil {
			stay = &Hold{Owner: w.Owner, Token: w.Token, From: w.Since}
			if w.Since.IsZero() || w.Since.After(at) {
				stay.From = at
				stay.Before = true
			}
			q.Named++
			if stay.From.Before(q.From) {
				q.From = stay.From
			}
		}
		stay.To = at
		now[w.Token] = stay
	}

	for token, stay := range q.waiting {
		switch {
		case now[token] != nil:
			continue
		case q.granted(stay, holder):
			stay.Ended = inspect.Taken
			stay.To = timeorder.Later(q.waitedUntil(stay), holder.From)
			stay.Late = q.Cut && holder.Before
		case q.Cut:
			stay.Ended = inspect.Gap
		default:
			stay.Ended = inspect.Released
			stay.To = at
		}
		q.keep(*stay)
	}
	q.waiting = now
}

// granted reports whether a waiter that has left the queue is the holder.
func (q *queue) granted(stay, holder *Hold) bool {
	if holder == nil {
		return false
	}
	sameOwner := holder.Owner != "" && holder.Owner == stay.Owner
	return holder.Token == stay.Token || sameOwner && holder.From.After(q.waitedUntil(stay))
}

// waitedUntil is the earliest time at which a waiter can have got the lock. Without a discontinuity a grant
// may be seen one poll before the queue shows it.
func (q *queue) waitedUntil(stay *Hold) time.Time {
	if q.Cut {
		return stay.To
	}
	return stay.From
}

func (q *queue) keep(stay Hold) {
	q.Waiters = append(q.Waiters, stay)
	slices.SortFunc(q.Waiters, func(a, b Hold) int {
		return cmp.Or(cmp.Compare(b.For(), a.For()), strings.Compare(a.Token, b.Token))
	})
	q.Waiters = q.Waiters[:min(waitersKept, len(q.Waiters))]
}

// endWait ends a wait whose queue is found empty at a moment.
func (m *summing) endWait(q *queue, at time.Time) {
	q.see(nil, m.open[q.Key], at)
	q.Over = true
	if !q.Cut {
		q.To = at
	}
	m.keepWait(q)
}

func (m *summing) keepWait(q *queue) {
	delete(m.queues, q.Key)
	q.heldBy(nil)
	m.out.WaitCount++
	l := m.of(q.Key)
	l.Awaited = true
	l.waits = longest(append(l.waits, q), waitsKept, func(q *queue) time.Duration { return q.To.Sub(q.From) })
}

func (m *summing) endWaits() {
	s := m.out
	for _, q := range m.queues {
		if q.Cut {
			m.endWait(q, s.To)
			continue
		}
		for _, stay := range q.waiting {
			q.keep(*stay)
		}
		m.keepWait(q)
	}

	for _, l := range m.locks {
		for _, q := range l.waits {
			for _, h := range q.blockers {
				q.Holders = append(q.Holders, *h)
			}
			s.Waits = append(s.Waits, q.Wait)
		}
	}
	slices.SortStableFunc(s.Waits, func(a, b Wait) int {
		return cmp.Or(cmp.Compare(b.worst(), a.worst()), strings.Compare(a.Key, b.Key))
	})
}

// worst estimates the longest wait of one client. A busy lock's queue is never empty, yet each wait is short.
func (w *Wait) worst() time.Duration {
	all := w.To.Sub(w.From)
	switch {
	case len(w.Waiters) > 0:
		return w.Waiters[0].For()
	case len(w.Holders) > 0:
		return min(all, w.Holders[0].For())
	}
	return all
}

// longest keeps the n longest, the longest first.
func longest[T any](all []T, n int, length func(T) time.Duration) []T {
	slices.SortStableFunc(all, func(a, b T) int { return cmp.Compare(length(b), length(a)) })
	return all[:min(n, len(all))]
}
