package record

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/timeorder"
)

// This file ties a lock's problem to the hold that had it, for a recording's [Summary]. The lock's other holders
// are usually the clients that waited.

// stuckHoldsKept is how many stuck holds of one lock a summary lists. The shortest makes room.
const stuckHoldsKept = 20

// StuckHold is a hold that kept clients from its lock for too long, or would have.
type StuckHold struct {
	Hold
	Key string
	// Status is the worst that it had. All holds of a leak count as having the status leak. It is held if only an
	// operator's force-release shows the problem, as when a recording is too short to prove the age of a hung holder.
	Status inspect.Status
	// LastRenewal is zero if none was seen.
	LastRenewal time.Time
	// Client is the holder according to a trace, or the zero value.
	Client inspect.TracedClient
	// Queued has the first waiters that the lock has named, and Traced the first that a trace has confirmed.
	Queued []dialect.Waiter
	Traced []inspect.TracedClient
	// MostWaiters is their largest known number at a time, and Refused counts their traced attempts.
	MostWaiters, Refused int
	// LikelyAwaited says that polling suggested waiters.
	LikelyAwaited bool
	// Next is the next hold that was seen, or nil.
	Next *Hold

	wasLeaked bool // at some time, whatever its worst status
}

// stuckHold accumulates a StuckHold. How its hold ended is known only later.
type stuckHold struct {
	StuckHold
	hold *Hold
}

// isProblem is false for a hold that may yet become one.
func (s *stuckHold) isProblem() bool {
	return s.Status.Name != inspect.StatusHeld || s.hold.Ended == inspect.Operator
}

func hasFindingOrEstimate(l *inspect.Lock) bool {
	return len(l.Findings) > 0 || !l.EstimatedSince.IsZero()
}

// stuckHolds adds what a frame shows of the open holds: their estimated start, and their problems.
func (m *summing) stuckHolds(f *Frame) {
	f.where(hasFindingOrEstimate, func(l *inspect.Lock) {
		h := m.open[l.ID.Key]
		if h == nil || !slices.ContainsFunc(l.Holders(), func(o inspect.Owner) bool { return o.Token == h.Token }) {
			return
		}
		if !l.EstimatedSince.IsZero() && l.EstimatedSince.Before(h.From) {
			h.Estimated = l.EstimatedSince
		}
		m.of(l.ID.Key).stuckHoldOf(h).observe(l, m.mute(l).StuckStatus())
	})
}

// stuckHoldOf returns the entry of the lock's open hold, and adds it if there is none.
func (l *lockSum) stuckHoldOf(h *Hold) *stuckHold {
	if len(l.stuck) > 0 {
		last := l.stuck[len(l.stuck)-1]
		if last.hold == h {
			return last
		}
		// The last one stays, since the event of its force-release may follow that of its end.
		l.stuck = slices.DeleteFunc(l.stuck, func(s *stuckHold) bool { return s != last && !s.isProblem() })
		l.stuck = longest(l.stuck, stuckHoldsKept-1, func(s *stuckHold) time.Duration { return s.hold.likelyDuration() })
	}
	s := &stuckHold{StuckHold: StuckHold{Key: l.Key}, hold: h}
	l.stuck = append(l.stuck, s)
	return s
}

// linkNextHold is called with each hold before it is added to the lock's list.
func (l *lockSum) linkNextHold(next *Hold) {
	for _, s := range l.stuck {
		if s.Next == nil && s.hold != next {
			s.Next = next
		}
	}
}

func (s *stuckHold) observe(l *inspect.Lock, status inspect.Status) {
	if s.Status.Name == "" || status.Rank() < s.Status.Rank() {
		s.Status = status
	}
	s.wasLeaked = s.wasLeaked || status.Name == inspect.StatusLeak
	s.LastRenewal = timeorder.Later(s.LastRenewal, l.LastRenewal)
	s.MostWaiters = max(s.MostWaiters, l.Waiters.Value)
	s.Refused = max(s.Refused, l.Refused)
	s.LikelyAwaited = s.LikelyAwaited || l.LikelyAwaited()
	for _, w := range l.WaiterList {
		isKnown := slices.ContainsFunc(s.Queued, func(o dialect.Waiter) bool { return o.Token == w.Token })
		if !isKnown && len(s.Queued) < waitersKept {
			s.Queued = append(s.Queued, w)
		}
	}
	if l.TraceResult == nil {
		return
	}
	client, isNamed := l.TracedHolder(s.hold.Token)
	if isNamed && client.Certain {
		s.Client = client
	}
	for _, w := range l.TraceResult.Waiters {
		isKnown := slices.ContainsFunc(s.Traced, func(o inspect.TracedClient) bool { return o.Addr == w.Addr })
		if w.Certain && !isKnown && len(s.Traced) < maxTracedClients {
			s.Traced = append(s.Traced, w)
		}
	}
}

func (h Hold) likelyDuration() time.Duration { return h.To.Sub(cmp.Or(h.Estimated, h.From)) }

// mergeLeaks makes one problem of a leaking group's holds, apart from those with known waiters or a live holder.
// They have other statuses before the leak is large enough, and while the reads of a cleanup look like waiters.
func (s *Summary) mergeLeaks() {
	leaking := make(map[string]bool)
	for _, h := range s.Stuck {
		if h.wasLeaked {
			leaking[s.GroupOf(h.Key)] = true
		}
	}
	var kept []StuckHold
	for _, h := range s.Stuck {
		isInUse := h.MostWaiters > 0 || h.Refused > 0 || !h.LastRenewal.IsZero()
		if !isInUse && leaking[s.GroupOf(h.Key)] {
			if h.Status.Name == inspect.StatusHeld {
				continue // the cleanup has released it before it was overdue
			}
			h.Status = inspect.StatusNamed(inspect.StatusLeak)
		}
		kept = append(kept, h)
	}
	s.Stuck = kept
}

func (m *summing) endStuck() {
	for _, l := range m.locks {
		for _, s := range l.stuck {
			if s.isProblem() {
				s.Hold = *s.hold
				m.out.Stuck = append(m.out.Stuck, s.StuckHold)
			}
		}
	}
	m.out.mergeLeaks()
	slices.SortFunc(m.out.Stuck, func(a, b StuckHold) int {
		return cmp.Or(
			cmp.Compare(a.Status.Rank(), b.Status.Rank()),
			cmp.Compare(b.likelyDuration(), a.likelyDuration()),
			cmp.Compare(a.Key, b.Key),
			a.From.Compare(b.From),
		)
	})
}
