package who

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// The traced node of a Redlock grants each attempt of a client that reaches no other, and the client then releases it.
// The replay cannot tell that from a short hold, so this file corrects its counts.

// tally is what is known of the acquisitions that the replay has counted for one host.
type tally struct {
	// settled is their number when the host's nodes were last known, and attempts those of them that had no quorum.
	settled, attempts int
}

// discountAttempts counts as failed what a lock's clients were granted while they reached no quorum.
func (f *followed) discountAttempts(l *Lock, c *comparison) {
	if f.tallies == nil {
		f.tallies = make(map[string]tally)
	}
	group := dialect.GroupOf(l.Key)
	acquired := make(map[string]int)
	failed := make(map[string]int)
	for _, a := range l.Acquirers {
		t := f.tallies[a.Host]
		r := c.routes[party{group, a.Host}]
		switch {
		case r == nil:
		case c.lacksQuorum(r):
			t = tally{settled: a.Count, attempts: t.attempts + a.Count - t.settled}
		case c.hasQuorum(r):
			t.settled = a.Count
		}
		f.tallies[a.Host] = t

		attempts := min(max(t.attempts, 0), a.Count) // the replay can take an acquisition back
		l.Acquisitions -= attempts
		l.FailedAttempts += attempts
		if attempts > 0 {
			failed[a.Host] = attempts
		}
		if attempts < a.Count {
			acquired[a.Host] = a.Count - attempts
		}
	}
	if len(failed) == 0 {
		return
	}
	l.Acquirers = sortedAcquirers(acquired)
	l.WithoutQuorum = sortedAcquirers(failed)
	l.dropHoldsWithoutQuorum()
	if l.Acquisitions == 0 {
		l.Hold = trace.Times{}
		l.Wait = trace.Times{}
	}
}

// dropHoldsWithoutQuorum drops those of the hosts that have acquired nothing.
func (l *Lock) dropHoldsWithoutQuorum() {
	if len(l.WithoutQuorum) == 0 {
		return
	}
	l.Holds = slices.DeleteFunc(slices.Clone(l.Holds), func(h trace.Hold) bool {
		isItsHost := func(a Acquirer) bool { return a.Host == Client{Addr: h.Addr}.Host() }
		isOnlyRelease := h.Addr == "" && !h.StartSeen && h.End.Sub(h.Start).Abs() < time.Millisecond
		if isOnlyRelease { // its attempt came before the sample
			return l.Acquisitions == 0
		}
		return slices.ContainsFunc(l.WithoutQuorum, isItsHost) && !slices.ContainsFunc(l.Acquirers, isItsHost)
	})
}
