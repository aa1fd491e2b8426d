package judge

import (
	"time"

	"dlock/inspect/internal/holds"
)

// LongWait is the wait time that exceeds normal queueing for a busy lock.
const LongWait = holds.LongWait

// WaitingSince is when the longest wait for the lock began, by that waiter's clock. It is zero if there are
// no waiters, or if the library does not record the time.
func (l *Lock) WaitingSince() (since time.Time) {
	for i := range l.WaiterList {
		if at := l.WaiterList[i].Since; !at.IsZero() && (since.IsZero() || at.Before(since)) {
			since = at
		}
	}
	return since
}

// LongAwaited reports whether a client is known to have waited for [LongWait].
func (l *Lock) LongAwaited(now time.Time) bool {
	return l.Waiters.Value > 0 && l.Demand().LongWait(now) && !l.isElection()
}

// soleWinner returns the client that keeps acquiring the lock while another has waited for long, or "".
// A long wait alone is no starvation: clients that take fair turns each wait for several holds.
// It misses a winner that uses a pool of connections from the same address as its waiters.
func (l *Lock) soleWinner(usual holds.Usual, now time.Time) string {
	if l.Traced == nil || len(l.Traced.Holds) == 0 {
		return ""
	}
	latest := l.Traced.Holds[len(l.Traced.Holds)-1]
	if now.Sub(latest.Start) >= usual.NormalWait() { // that hold is stuck, or the trace has ended
		return ""
	}
	for _, wait := range l.Traced.Waits {
		if wait.Last.Sub(wait.First) < holds.LongWait {
			continue
		}
		winner := soleWinnerDuring(wait, l.Traced.Holds)
		if winner != "" {
			return winner
		}
	}
	return ""
}

// soleWinnerDuring returns the client that had all attributed holds since a wait began, if there were several.
// A client is a host, since it may use a pool. On the waiter's own host, only its connection identifies it.
func soleWinnerDuring(wait TracedWait, all []TracedHold) (winner string) {
	const minWins = 3
	waitingHost := TracedClient{Addr: wait.Addr}.Host()
	wins := 0
	for _, h := range all {
		endedBefore := !h.End.IsZero() && !h.End.After(wait.First)
		if h.Addr == "" || endedBefore {
			continue
		}
		client := TracedClient{Addr: h.Addr}.Host()
		if client == waitingHost {
			client = h.Addr
		}
		if client == wait.Addr || winner != "" && client != winner {
			return ""
		}
		winner = client
		// Some leaders let their lock expire, and acquire it again.
		if h.Start.After(wait.First) && h.Ending != holds.Expired {
			wins++
		}
	}
	if wins < minWins {
		return ""
	}
	return winner
}
